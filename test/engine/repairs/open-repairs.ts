/** An engine for one test, and its points as sorted line protocol. */

import { onTestFinished } from 'vitest'
import { fieldsSpeller } from '../../../src/engine/domain/points/spell-line.js'
import type { EngineOptions } from '../../../src/engine/index.js'
import { openTestEngine, queryRequestOf, type TestEngine } from '../open-test-engine.js'

export const WEEK_NS = 604_800_000_000_000n

/** A test that reopens the engine assigns the new one to `db`. */
export async function openRepairs(lines: string, options: Partial<EngineOptions> = {}): Promise<{ db: TestEngine }> {
  const held = { db: await openTestEngine(options) }
  onTestFinished(() => held.db.remove())
  if (lines !== '') await held.db.write(lines)
  return held
}

/** Reads each shard group alone, so that fields keep their types. */
export async function linesOf({ engine }: TestEngine, policy = 'autogen', database = 'db'): Promise<string[]> {
  const lines: string[] = []
  for (const { startNs, endNs } of engine.catalog.shardGroups(database, policy)) {
    const text = `SELECT *::field FROM "${policy}"./.*/ WHERE time >= ${startNs} AND time < ${endNs} GROUP BY *`
    for (const measurement of engine.catalog.measurementsOf(database, policy)) {
      for await (const event of engine.query(
        queryRequestOf(text.replace('/.*/', JSON.stringify(measurement)), database),
      )) {
        if (event.kind === 'statement-end' && event.error !== null) throw new Error(event.error)
        if (event.kind !== 'frame') continue
        const { name, tags, rowCount, columns } = event.frame
        const series = [name, ...(tags ?? []).filter(([, value]) => value !== '').map((tag) => tag.join('='))].join(',')
        const spell = fieldsSpeller(columns.slice(1).map(({ name, column }) => ({ ...column, name }) as never))
        for (let row = 0; row < rowCount; row++) lines.push(`${series} ${spell(row)} ${columns[0].column.values[row]}`)
      }
    }
  }
  return lines.sort()
}

export async function warningsOf({ engine }: TestEngine, text: string): Promise<string[]> {
  const texts: string[] = []
  for await (const event of engine.query(queryRequestOf(text, 'db'))) {
    if (event.kind !== 'statement-end') continue
    if (event.error !== null) throw new Error(event.error)
    texts.push(...event.messages.map((message) => message.text))
  }
  return texts
}
