/**
 * MessagePack writes the numbers 0 to 127 alike for integers and unsigned integers. So the rows of a field that has both
 * types may arrive with the wrong one. A second query sets a higher bit in one value, which then shows the type.
 */

import type { Target } from '../../client/target.js'
import { quoteName } from '../../client/text/quote-influxql.js'
import type { FieldColumn, PointColumns } from '../../engine/index.js'
import type { FieldTypes } from './settle-types.js'

export interface UnsignedProbe {
  readonly source: Target
  readonly database: string
  readonly types: FieldTypes
  /** The query for these rows with another selection, and without GROUP BY. It covers one shard group. */
  readonly textOf: (selection: string) => string
  readonly signal: AbortSignal
}

export async function* markUnsigned(
  parts: AsyncIterable<PointColumns>,
  probe: UnsignedProbe,
): AsyncGenerator<PointColumns> {
  const answers = new Map<string, boolean>()
  for await (const part of parts) {
    const fields: FieldColumn[] = []
    for (const field of part.fields) {
      const { name } = field
      const isDoubtful = field.type === 'integer' && probe.types.get(name)?.includes('unsigned')
      if (isDoubtful && !answers.has(name)) answers.set(name, await isUnsigned(name, probe))
      if (!isDoubtful || !answers.get(name)) fields.push(field)
      else fields.push({ ...field, type: 'unsigned', values: new BigUint64Array(field.values) })
    }
    yield { ...part, fields }
  }
}

async function isUnsigned(name: string, { source, database, types, textOf, signal }: UnsignedProbe): Promise<boolean> {
  const text = `${textOf(`${quoteName(name)}::field | 128 AS ${quoteName(name)}`)} LIMIT 1`
  let isFound = false
  for await (const { fields } of source.readColumns({ text, database, types, signal })) {
    isFound ||= fields.some(({ type }) => type === 'unsigned')
  }
  return isFound
}
