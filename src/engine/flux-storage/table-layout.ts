/** Makes the tables and chunks of a read. A *label* is a string column that comes from the series: `_field`, `_measurement` or a tag. */

import { compareBytewise } from '../domain/collections/compare-bytewise.js'
import { type Column, type ColumnType, setValid, validityWordCount } from '../domain/columns/column.js'
import { HyperbyteError } from '../domain/errors.js'
import type { Chunk, Schema, Table, TableColumn } from '../flux/table.js'
import { constantStrings } from '../query/operators/column-slice.js'
import type { SelectedField, Selection } from './selection.js'

export type Labels = ReadonlyMap<string, string>

/** The rows of a table, apart from its key. */
export interface LabelledRows {
  readonly rowCount: number
  readonly times: BigInt64Array
  /** One column for each of the layout's `values`. */
  readonly columns: readonly Column[]
  /** For the labels outside the key: those of all rows, or of each. */
  readonly labels?: Labels | (Labels | undefined)[] | undefined
}

export interface Layout {
  /**
   * The order of the columns after the bounds, as in InfluxDB. Its storage cannot compute the mean of a group, so that has Flux's order.
   *
   *   points       _time, _value, labels
   *   totals       _value, the key's labels
   *   group-means  the key's labels, _value
   *   pivot        _time, labels, fields
   */
  readonly kind: 'points' | 'totals' | 'group-means' | 'pivot'
  readonly values: readonly { readonly name: string; readonly type: ColumnType }[]
  /** Absent: those of the first series. */
  readonly labelNames?: Iterable<string> | undefined
}

const OWN_COLUMNS = ['_start', '_stop', '_time', '_value', '_field', '_measurement']

/** `values` are those of `tagKeys`; '' means that the series lacks the tag. */
export function labelsOf(
  { name, table }: SelectedField,
  tagKeys: readonly string[],
  values: readonly string[],
): Map<string, string> {
  const labels = new Map<string, string>().set('_field', name).set('_measurement', table.measurement)
  for (const [index, key] of tagKeys.entries()) {
    if (values[index] === '') continue
    if (OWN_COLUMNS.includes(key)) {
      const text = `${table.measurement} has a tag ${key}, and Flux has a column of that name; give it another with REPAIR … RENAME`
      throw new HyperbyteError('invalid', text)
    }
    labels.set(key, values[index])
  }
  return labels
}

/** Sorts as the group keys do. */
export function groupIdOf(labels: Labels, groupColumns: readonly string[]): string {
  return groupColumns
    .toSorted()
    .map((name) => labels.get(name) ?? '')
    .join('\0')
}

export function collision(type: ColumnType, other: ColumnType): HyperbyteError {
  return new HyperbyteError('invalid', `schema collision: cannot group ${type} and ${other} types together`)
}

export class TableMaker {
  readonly #selection: Selection
  readonly #schemas = new Map<string, Schema>()

  constructor(selection: Selection) {
    this.#selection = selection
  }

  /** Begins the table of a series, or of its group. Returns the function that makes its chunks. */
  open(first: Labels, layout: Layout): (rows: LabelledRows) => Chunk {
    const { startNs, endNs } = this.#selection.range
    const schema = this.#schemaOf([...(layout.labelNames ?? first.keys())], layout)
    const key = schema.map(({ name, isKey }, index) =>
      isKey ? ([startNs, endNs][index] ?? first.get(name) ?? '') : null,
    )
    const table: Table = { schema, key }
    const firstValue = schema.findIndex(({ name }) => name === layout.values[0]?.name)
    return ({ rowCount, times, columns, labels = first }) => ({
      table,
      rowCount,
      columns: schema.map(({ name, isKey, type }, index): Column | null => {
        if (isKey) return null
        if (type === 'time') return { type, values: times, validity: null }
        return columns[index - firstValue] ?? labelColumn(name, labels, rowCount)
      }),
    })
  }

  #schemaOf(names: string[], { kind, values }: Layout): Schema {
    const id = `${kind}\0${names.join('\0')}\0\0${values.map(({ name, type }) => `${type} ${name}`).join('\0')}`
    const known = this.#schemas.get(id)
    if (known !== undefined) return known
    const { groupColumns } = this.#selection
    const time = (name: string, isKey: boolean): TableColumn => ({ name, type: 'time', isKey })
    const labels = names
      .sort(compareBytewise)
      .map((name): TableColumn => ({ name, type: 'string', isKey: groupColumns?.includes(name) ?? true }))
    const own = values.map(({ name, type }) => ({ name, type, isKey: false }))
    // The total of a group has each column that the script names, also a tag that its series lack.
    const keyLabels =
      groupColumns === null
        ? labels
        : [...new Set(groupColumns)]
            .filter((name) => name !== '_start' && name !== '_stop')
            .map((name): TableColumn => ({ name, type: 'string', isKey: true }))
    const rest = {
      points: [time('_time', false), ...own, ...labels],
      totals: [...own, ...keyLabels],
      'group-means': [...keyLabels, ...own],
      pivot: [time('_time', false), ...labels, ...own],
    }
    const schema = [time('_start', true), time('_stop', true), ...rest[kind]]
    this.#schemas.set(id, schema)
    return schema
  }
}

function labelColumn(name: string, labels: NonNullable<LabelledRows['labels']>, rowCount: number): Column {
  if (!Array.isArray(labels)) return constantStrings(labels.get(name) ?? null, rowCount)
  const validity = new Uint32Array(validityWordCount(rowCount))
  const values = labels.map((ofRow, row) => {
    if (ofRow?.has(name)) setValid(validity, row)
    return ofRow?.get(name) ?? ''
  })
  return { type: 'string', values, validity }
}
