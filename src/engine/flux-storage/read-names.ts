/** Lists the measurements, fields, tag keys or values of a tag that have points in the range. It makes no table for a series. */

import { compareBytewise } from '../domain/collections/compare-bytewise.js'
import { sortListInSteps } from '../domain/work/sort-in-steps.js'
import { eachInSteps, PIECE_ROWS } from '../domain/work/steps.js'
import type { Chunks, Table } from '../flux/table.js'
import { cellBytes } from '../flux/tables/cells.js'
import { planRouted, runCalls } from '../query/run-select.js'
import { seriesInTime } from '../query/show/series-in-time.js'
import { mentions } from './conditions.js'
import type { Read } from './read-points.js'
import { runsOf, type SelectedField, selectOf } from './selection.js'

const OWN_KEYS = ['_start', '_stop', '_field', '_measurement']
/** An entry of the set, and one of the sorted list. */
const NAME_BYTES = 48

/** Gets a key column, and a value that it has. */
type Visit = (column: string, value: string) => void

/** `column` is null for the names of the key columns. Without names there is no table. */
export async function* readNames(read: Read, column: string | null): Chunks {
  const { pace } = read.context
  const { predicate } = read.selection
  const isByField = column === '_field' || mentions(predicate, '_field') || mentions(predicate, '_value')
  const names = new Set<string>()
  const memory = pace.memory.open()
  const visit: Visit = (key, value) => {
    const name = column === null ? key : value
    const isListed = value !== '' && (column === null || key === column)
    if (!isListed || names.has(name)) return
    memory.take(NAME_BYTES + cellBytes(name))
    names.add(name)
  }
  try {
    for (const run of runsOf(read.fields, ({ selectKey }) => selectKey)) {
      const tagKeys = run[0].tagKeys.filter((key) => column === null || key === column)
      const lacksTag = column !== null && !OWN_KEYS.includes(column) && tagKeys.length === 0
      if (!lacksTag) await (isByField ? visitFields : visitSeries)(read, run, tagKeys, visit)
      if (pace.isPauseDue) await pace.pause()
    }
    let list = await pace.run(sortListInSteps([...names], compareBytewise))
    if (column === null && list.length > 0) list = [...OWN_KEYS, ...list.filter((name) => !OWN_KEYS.includes(name))]
    const table: Table = { schema: [{ name: '_value', type: 'string', isKey: false }], key: [null] }
    for (let from = 0; from < list.length; from += PIECE_ROWS) {
      const values = list.slice(from, from + PIECE_ROWS)
      yield { table, rowCount: values.length, columns: [{ type: 'string', values, validity: null }] }
    }
  } finally {
    memory.release()
  }
}

/** The index does not know the fields of a series, so this reads the last value of each. */
async function visitFields(read: Read, fields: readonly SelectedField[], tagKeys: readonly string[], visit: Visit) {
  const { selection, context } = read
  const plan = await planRouted(selectOf(fields, selection.range, { function: 'last', tagKeys }), context)
  for await (const { name, values, series } of runCalls(plan, context)) {
    const present = fields.filter((_, call) => series[call].count > 0)
    if (present.length === 0) continue
    visit('_measurement', name)
    for (const field of present) visit('_field', field.name)
    for (const [index, key] of tagKeys.entries()) visit(key, values[index])
  }
}

async function visitSeries(
  read: Read,
  [{ table, condition }]: readonly SelectedField[],
  tagKeys: readonly string[],
  visit: Visit,
) {
  const { catalog, pace } = read.context
  const { measurement } = table
  const index = catalog.seriesIndex(table.database)
  const matching =
    condition === null
      ? index.ordinalsOf(measurement)
      : await pace.run(index.seriesMatching(measurement, condition, () => false))
  // The policy has the measurement, so that is enough. A search could have to fetch cold files.
  const isKnown = condition === null && tagKeys.length === 0 && coversPolicy(read)
  const series = isKnown ? matching : await seriesInTime(catalog, [table], matching, read.selection.range, pace)
  if (series.length > 0) visit('_measurement', measurement)
  for (const key of tagKeys) {
    const readTag = index.tagReader(measurement, key)
    await pace.run(eachInSteps(series, (ordinal) => visit(key, readTag(ordinal))))
  }
}

/** Whether the range has all shard groups of the policy and of its rollups. */
function coversPolicy({ selection: { database, retentionPolicy, range }, context: { catalog } }: Read): boolean {
  return [retentionPolicy, ...catalog.rollupsOf(database, retentionPolicy).map(({ name }) => name)].every((policy) => {
    const groups = catalog.shardGroups(database, policy)
    return groups.length === 0 || (range.startNs <= groups[0].startNs && groups.at(-1)!.endNs <= range.endNs)
  })
}
