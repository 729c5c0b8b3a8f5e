/** Runs Flux on an engine, and returns its tables as text. */

import { type Engine, isValid } from '../../../src/engine/index.js'
import type { FluxRequest } from '../../../src/engine/requests/flux-request.js'
import { queryRequestOf } from '../open-test-engine.js'

export function fluxRequestOf(text: string, more: Partial<FluxRequest> = {}): FluxRequest {
  return { ...queryRequestOf(text, ''), authorizer: null, ...more }
}

/** One line `KEY | ROW; ROW` for each table, sorted. As in CSV, a null equals an empty string. Both are left out, like the bounds. */
export async function askFlux(engine: Engine, text: string, more: Partial<FluxRequest> = {}): Promise<string[]> {
  // Two results may share a table's object.
  const results: Map<object, { key: string; rows: string[] }>[] = []
  for await (const event of engine.flux.run(fluxRequestOf(text, more))) {
    if (event.kind === 'result') results.push(new Map())
    if (event.kind !== 'chunk') continue
    const tables = results.at(-1)!
    const { table, rowCount, columns } = event.chunk
    const print = (cells: readonly unknown[]): string =>
      table.schema
        .flatMap(({ name, type }, i) => {
          if ((cells[i] ?? '') === '' || name === '_start' || name === '_stop') return []
          const value = type === 'float' ? Number((cells[i] as number).toPrecision(10)) : cells[i]
          return `${name}=${value}${{ integer: 'i', unsigned: 'u' }[type as string] ?? ''}`
        })
        .sort()
        .join(' ')
    const { rows } = tables.get(table) ?? tables.set(table, { key: print(table.key), rows: [] }).get(table)!
    for (let row = 0; row < rowCount; row++)
      rows.push(print(columns.map((column) => (column && isValid(column.validity, row) ? column.values[row] : null))))
  }
  return results
    .flatMap((tables) => [...tables.values()])
    .map(({ key, rows }) => `${key} | ${rows.join('; ')}`)
    .sort()
}
