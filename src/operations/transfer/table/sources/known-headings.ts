/**
 * Recognises tables of InfluxDB and Grafana by their headings, and knows the roles of their columns.
 *
 *   name,tags,time,…          influxd's CSV and `influx -format csv`; without `tags` where a series has none
 *   Series;Time;Value         a panel of Grafana, series as rows
 *   #datatype …               annotated CSV of InfluxDB 2: a query's answer, or what `influx write` takes
 */

import type { FieldType } from '../../../../engine/index.js'
import type { Cell, Heading, Role } from '../cell.js'

const INFLUXD_ROLES: ReadonlyMap<string, Role> = new Map([
  ['name', { kind: 'measurement' }],
  ['tags', { kind: 'tags' }],
  ['time', { kind: 'time', unit: 'auto' }],
])

/** `rows`: some rows below the names, perhaps with another heading. A list of people or rooms may have the same names as the CSV of influxd. */
export function knownRoles(
  names: readonly string[],
  rows: readonly (readonly Cell[])[] = [],
): readonly (Role | null)[] {
  const none = names.map(() => null)
  const lower = names.map((name) => name.toLowerCase())
  if (names[0] === 'name' && names[1] === 'time')
    return [{ kind: 'measurement' }, { kind: 'time', unit: 'auto' }, ...none.slice(2)]
  if (['name', 'tags', 'time'].every((name) => lower.includes(name))) {
    const next = rows.findIndex((row) => row.includes('time'))
    const own = next === -1 ? rows : rows.slice(0, next)
    if (!own.every((row) => /^(?:[^,=]+=.*)?$/s.test(String(row[lower.indexOf('tags')] ?? '')))) return none
    // A later column with one of these names is a tag or a field.
    return lower.map((name, index) =>
      INFLUXD_ROLES.has(name) && lower.indexOf(name) === index ? INFLUXD_ROLES.get(name)! : null,
    )
  }
  if (lower.join() === 'series,time,value')
    return [{ kind: 'tag', key: names[0] }, { kind: 'time', unit: 'auto' }, null]
  // The answer of a query of InfluxDB 2, without its annotations.
  if (names.includes('_time') && names.includes('_measurement'))
    return names.map((name) => answerRole(name, '', 'true', names))
  return none
}

export function isAnnotation(row: readonly Cell[]): boolean {
  const [first] = row
  return (
    typeof first === 'string' &&
    first.charCodeAt(0) === 0x23 &&
    /^#(?:datatype|group|default|constant|timezone|concat)\b/.test(first)
  )
}

const FIELD_TYPE: ReadonlyMap<string, FieldType> = new Map([
  ['double', 'float'],
  ['long', 'integer'],
  ['unsignedLong', 'unsigned'],
  ['boolean', 'boolean'],
  ['string', 'string'],
  ['duration', 'string'],
  ['base64Binary', 'string'],
])

export interface AnnotatedHeading extends Heading {
  /** Values for empty cells. */
  readonly defaults: readonly Cell[]
  /** Values of columns that are in the heading and not in the rows. */
  readonly constants: readonly Cell[]
}

/** Makes a heading from the annotations and the row of names below them. */
export function annotatedHeading(annotations: readonly (readonly Cell[])[], row: readonly Cell[]): AnnotatedHeading {
  const names = row.map((cell) => String(cell ?? ''))
  const types = cellsOf(annotations, 'datatype')
  const groups = cellsOf(annotations, 'group')
  const isAnswer = names.includes('_value') || names.includes('_time')
  const roles = names.map((name, index): Role => {
    const type = types[index] ?? ''
    return isAnswer ? answerRole(name, type, groups[index] ?? '', names) : writeRole(name, type)
  })
  const constants = annotations.filter(([first]) => /^#constant\b/.test(String(first))).map(constantOf)
  return {
    names: [...names, ...constants.map(({ name }) => name)],
    roles: [...roles, ...constants.map(({ role }) => role)],
    isTyped: false,
    defaults: cellsOf(annotations, 'default').map((cell) => (cell === '' ? null : cell)),
    constants: constants.map(({ value }) => value),
  }
}

/**
 * The cells of an annotation. `#datatype,string,…` has its own name in a column, `#datatype measurement,tag,…` does
 * not.
 */
function cellsOf(annotations: readonly (readonly Cell[])[], name: string): string[] {
  const row = annotations.find(([first]) => new RegExp(`^#${name}\\b`).test(String(first)))
  if (row === undefined) return []
  const first = String(row[0])
    .slice(name.length + 1)
    .trim()
  return [first, ...row.slice(1).map((cell) => String(cell ?? '').trim())]
}

/**
 * Role of a column in the answer of a query: a row has one value in `_value`, or after a pivot a column for each field.
 */
function answerRole(name: string, type: string, group: string, names: readonly string[]): Role {
  switch (name) {
    case '_time':
      return { kind: 'time', unit: 'auto' }
    case '_measurement':
      return { kind: 'measurement' }
    case '_field':
      return { kind: 'fieldName' }
    case '_value':
      return names.includes('_field')
        ? { kind: 'fieldValue', type: FIELD_TYPE.get(type) ?? null }
        : { kind: 'field', name: 'value', type: FIELD_TYPE.get(type) ?? null }
    case '':
    case 'column0':
    case 'result':
    case 'table':
    case '_start':
    case '_stop':
      return { kind: 'skip' }
  }
  const isTag = (type === 'string' || type === '') && (group === 'true' || names.includes('_field'))
  return isTag ? { kind: 'tag', key: name } : { kind: 'field', name, type: FIELD_TYPE.get(type) ?? null }
}

/** Role of a column in a file for `influx write`. */
function writeRole(name: string, raw: string): Role {
  const [type] = raw.split(':')
  if (type === 'measurement') return { kind: type }
  if (type === 'tag') return { kind: type, key: name }
  if (type === 'time' || type === 'dateTime') return { kind: 'time', unit: raw === 'dateTime:number' ? 'ns' : 'auto' }
  if (type === 'ignore' || type === 'ignored') return { kind: 'skip' }
  return { kind: 'field', name, type: FIELD_TYPE.get(type) ?? null }
}

/** `#constant tag,region,eu` and `#constant measurement,cpu`. */
function constantOf(row: readonly Cell[]): { readonly name: string; readonly role: Role; readonly value: Cell } {
  const first = String(row[0]).replace(/^#constant\s*/, '')
  const [type = '', name = '', value = null] =
    first === '' ? row.slice(1).map((cell) => cell ?? '') : [first, ...row.slice(1)]
  return type === 'measurement'
    ? { name: 'measurement', role: { kind: 'measurement' }, value: name }
    : { name: String(name), role: writeRole(String(name), String(type)), value }
}
