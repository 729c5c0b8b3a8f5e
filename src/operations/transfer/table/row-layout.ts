/** The roles of a heading's columns, arranged for reading rows: the columns of the time, of tags and of fields. */

import { quoteForShell } from '../../../engine/client.js'
import type { FieldType } from '../../../engine/index.js'
import { type Heading, type Role, TableFault, type TimeUnit } from './cell.js'

export interface RowLayout {
  /** The column of the time, or those of its parts; empty when these rows have no time. */
  readonly times: readonly number[]
  /** The unit of the time, when the file tells it. */
  readonly timeUnit: TimeUnit
  /** Column that names the measurement; -1 = all rows belong to the file's measurement. */
  readonly measurement: number
  /** Column whose cells hold several tags; -1 = none. */
  readonly tagList: number
  /** Column that names the field of the value in `fieldValue`; -1 = none. */
  readonly fieldName: number
  readonly tags: readonly { readonly index: number; readonly key: string }[]
  readonly fields: readonly FieldPlace[]
}

export interface FieldPlace {
  readonly index: number
  /** '' = each row names the field. */
  readonly name: string
  /** null = the cells decide. */
  readonly type: FieldType | null
  readonly unit?: string | undefined
}

export function layOut({ names, roles: said }: Heading, roles: readonly Role[]): RowLayout {
  const indexOf = (kind: Role['kind']): number => roles.findIndex((role) => role.kind === kind)
  const tags: { index: number; key: string }[] = []
  const fields: FieldPlace[] = []
  for (const [index, role] of roles.entries()) {
    if (role.kind === 'tag') tags.push({ index, key: role.key })
    if (role.kind === 'field') fields.push({ index, name: role.name, type: role.type, unit: role.unit })
    if (role.kind === 'fieldValue') fields.push({ index, name: '', type: role.type })
  }
  // The file itself may give a field a column for each of its types.
  const isOtherType = ({ index, name, type }: FieldPlace): boolean =>
    roles[index] === said[index] &&
    fields.some(
      (one) => one.index < index && one.name === name && one.type !== type && roles[one.index] === said[one.index],
    )
  refuseTwice(
    fields.filter((field) => !isOtherType(field)).map(({ name }) => name),
    'field',
    names,
  )
  refuseTwice(
    tags.map(({ key }) => key),
    'tag',
    names,
  )
  const time = roles.find((role) => role.kind === 'time')
  return {
    timeUnit: time?.unit ?? 'auto',
    times: roles.flatMap(({ kind }, index) => (kind === 'time' ? [index] : [])),
    measurement: indexOf('measurement'),
    tagList: indexOf('tags'),
    fieldName: indexOf('fieldName'),
    tags,
    fields,
  }
}

function refuseTwice(wanted: readonly string[], what: string, names: readonly string[]): void {
  const twice = wanted.find((name, index) => wanted.indexOf(name) !== index)
  if (twice === undefined) return
  const isOneName = names.filter((name) => name === twice).length > 1
  const advice = isOneName
    ? `; the second is ${twice}_1 here: --map ${twice}_1=${what}:NAME. If these are not the names of the columns, --header-line N says where they are`
    : ''
  const answers = isOneName ? [`--map ${quoteForShell(`${twice}_1=${what}:${twice}_1`)}`] : []
  throw new TableFault(`two columns are the ${what} ${twice}${advice}`, { answers })
}
