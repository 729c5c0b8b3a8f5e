/**
 * Gives roles to the columns of a Flux answer that has no annotations, as curl or pandas saves it. Such a file states
 * neither types nor its group key, and Flux prints the float 44.0 as `44`. So whole numbers make floats.
 *
 * With `_value`, all other columns are tags. After `pivot()`, the target decides first, and then two facts: a tag has
 * one value in each `table`, and the tags stand before the fields. A flag changes only the column that it names.
 */

import { shell } from '../../../../engine/client.ts'
import { type ColumnRole, type Heading, type ImportCell, printMapFlag, type RowBlock, TableFault } from '../cell.ts'
import { isNoValue, KIND, kindOf } from '../values/read-number.ts'
import { answerRole } from './known-headings.ts'

/** The names that the target has in one measurement. */
export interface StoredKeys {
  readonly tags: ReadonlySet<string>
  readonly fields: ReadonlySet<string>
}

export interface AnswerContext {
  /** The measurement of rows that name none. */
  readonly measurement: string
  /** The user named the measurement, so names in rows are ignored. */
  readonly isMeasurementTold: boolean
  /** Always gives the same keys for a measurement, also after the import has written to it. */
  readonly storedKeys: (measurement: string) => Promise<StoredKeys>
  /** Whether a flag names the column. */
  readonly isNamed: (name: string) => boolean
}

type Rows = RowBlock['rows']

interface OpenColumn {
  readonly name: string
  readonly at: number
  /** `other`: fractions, booleans, or no value. */
  readonly kind: 'text' | 'whole' | 'other'
  /** It has one value in each table. */
  readonly isSteady: boolean
}

/** The first column, or the index, after pandas has read and saved the file again. */
const PANDAS_INDEX = /^Unnamed: 0(?:\.\d+)?$/

/** `rows`: the first block below the heading. Throws `TableFault` when a flag has to say whether a column is a tag. */
export async function explainAnswer(
  { heading, rows }: RowBlock,
  context: AnswerContext,
  remarks: Set<string>,
): Promise<Heading> {
  const { names } = heading
  const stored = await keysOf(names, rows, context)
  const hasValue = names.includes('_value')
  const roles = names.map((name): ColumnRole => {
    if (PANDAS_INDEX.test(name) && !stored.tags.has(name)) return { kind: 'skip' }
    return name === '_field' && !hasValue ? { kind: 'tag', key: 'field' } : answerRole(name, '', true, names)
  })
  // The answer would not continue the series of a measurement that has its columns as ordinary fields.
  const field = names.find((name, at) => stored.fields.has(name) && (hasValue || roles[at].kind !== 'tag'))
  if (field !== undefined && !names.includes('_measurement')) {
    throw new TableFault(`the file is the result of a Flux query, but its column ${field} is a field in the target`, {
      answers: ['--measurement NAME'],
    })
  }
  if (!hasValue) {
    const open = [...names.keys()].filter((at) => roles[at].kind === 'tag' && names[at] !== '_field')
    const fields = pivotedFields(open, { names, rows, stored, isNamed: context.isNamed }, remarks)
    for (const { name, at } of fields) roles[at] = { kind: 'field', name, type: null }
  }
  return { ...heading, roles, floats: new Set(names.keys()) }
}

async function keysOf(names: readonly string[], rows: Rows, context: AnswerContext): Promise<StoredKeys> {
  const at = context.isMeasurementTold ? -1 : names.indexOf('_measurement')
  const all: StoredKeys[] = []
  // With `_measurement` and `_value`, the names decide.
  const isPlain = names.includes('_measurement') && names.includes('_value') && !names.some((n) => PANDAS_INDEX.test(n))
  for (const name of new Set(isPlain ? [] : rows.map((row) => String(row[at] ?? context.measurement))))
    all.push(await context.storedKeys(name))
  return {
    tags: new Set(all.flatMap(({ tags }) => [...tags])),
    fields: new Set(all.flatMap(({ fields }) => [...fields])),
  }
}

interface PivotedAnswer {
  readonly names: readonly string[]
  readonly rows: Rows
  readonly stored: StoredKeys
  readonly isNamed: AnswerContext['isNamed']
}

function pivotedFields(open: readonly number[], answer: PivotedAnswer, remarks: Set<string>): readonly OpenColumn[] {
  const { names, rows, stored, isNamed } = answer
  const tables = tablesOf(names, rows)
  const columns = open.map((at) => ({
    name: names[at],
    at,
    kind: kindOfColumn(rows.map((row) => row[at])),
    isSteady: tables.every((table) => table.every((row) => row[at] === table[0][at])),
  }))
  const looksLikeValue = ({ kind, isSteady }: OpenColumn): boolean => kind === 'other' || !isSteady
  const isFilled = ({ at }: OpenColumn): boolean => rows.some((row) => row[at] !== null)
  const firstField = columns.find((column) => looksLikeValue(column) && isFilled(column)) ?? columns.at(-1)
  // Without tables and without a string before the first field, somebody may have moved the columns.
  const isOrdered = tables.length > 0 || columns.some(({ kind, at }) => kind === 'text' && at < firstField!.at)
  const isLeading = ({ at }: OpenColumn): boolean => !isOrdered || at < firstField!.at
  const fields = columns.filter((column) => {
    if (stored.fields.has(column.name)) return true
    return !stored.tags.has(column.name) && !(column.kind === 'text' && isLeading(column))
  })
  const unnamed = columns.filter(({ name }) => !isNamed(name))
  const guessed = unnamed.filter((column) => fields.includes(column) && !stored.fields.has(column.name))
  checkApart(tables, { names, guessed, fields: fields.filter(({ name }) => !isNamed(name)) })
  for (const column of unnamed) {
    const { name, kind } = column
    if (!fields.includes(column) && kind !== 'text' && looksLikeValue(column) && isFilled(column)) {
      remarks.add(
        `${name} is a tag in the target, so each of its values makes a series; to make it a field, drop the measurement and import all files again`,
      )
    } else if (guessed.includes(column) && kind === 'whole' && tables.length > 0 && isLeading(column))
      remarks.add(`${name} is stored as a field; if it is a tag, add ${shell`--tags ${name}`}`)
  }
  return fields
}

/** The rows of each table; none when the file does not number them, or `group()` has put several series into one. */
function tablesOf(names: readonly string[], rows: Rows): readonly Rows[] {
  const [result, table, time] = ['result', 'table', '_time'].map((name) => names.indexOf(name))
  if (table === -1) return []
  const tables = [...groupRows(rows, [result, table])]
  return tables.every((one) => new Set(one.map((row) => row[time])).size === one.length) ? tables : []
}

function groupRows(rows: Rows, columns: readonly number[]): Iterable<Rows> {
  return Map.groupBy(rows, (row) => columns.map((at) => row[at]).join('\0')).values()
}

function kindOfColumn(cells: readonly ImportCell[]): OpenColumn['kind'] {
  const kinds = cells.filter((cell) => !isNoValue(cell)).map(kindOf)
  if (kinds.some((kind) => kind === KIND.text || kind & KIND.code)) return 'text'
  return kinds.length > 0 && kinds.every((kind) => kind & KIND.pointInteger) ? 'whole' : 'other'
}

/** Two tables differ in a tag. If they would become one series, that tag is among the guessed fields. */
function checkApart(
  tables: readonly Rows[],
  { names, guessed, fields }: { names: readonly string[]; guessed: OpenColumn[]; fields: OpenColumn[] },
): void {
  const isKey = (name: string): boolean =>
    !['column0', 'table', '_time'].includes(name) && !PANDAS_INDEX.test(name) && !fields.some((f) => f.name === name)
  const key = [...names.keys()].filter((at) => isKey(names[at]) && tables.every((t) => t[0][at] === t.at(-1)![at]))
  const firstRows = tables.map(([row]) => row)
  for (const [first, ...others] of groupRows(firstRows, key)) {
    const odd = guessed.find(({ at, isSteady }) => isSteady && others.some((row) => row[at] !== first[at]))
    if (odd === undefined) continue
    const answers = [shell`--tags ${odd.name}`, printMapFlag(odd.name, `field:${odd.name}`)]
    throw new TableFault(
      `is ${odd.name} a tag? The Flux result has no annotations, and two of its tables would become one series without it; add ${answers.join(' or ')}`,
      { answers },
    )
  }
}
