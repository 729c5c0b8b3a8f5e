/**
 * Parses the entries that grow with history: one for each file, and one for the field types of each measurement and shard group. Most of
 * such an entry is the same from week to week. That part is parsed once, and the results share it.
 *
 * The patterns cannot match inside a JSON string, because its quotes are escaped.
 */

import type { FieldType } from '../domain/field-type.js'
import type { TableName } from '../domain/table-name.js'
import type { TimeRange } from '../domain/time-range.js'
import type { FileColumn, FileEntry } from './file-entry.js'
import { parseJson } from './json-with-bigint.js'

/** The field types of one measurement in one shard group. */
export interface StoredTypes {
  readonly key: string
  readonly range: TimeRange
  /** Never empty. */
  readonly fields: readonly {
    readonly retentionPolicy: string
    readonly measurement: string
    readonly field: string
    readonly type: FieldType
    readonly isDormant?: boolean
  }[]
}

const TABLE = /(?<="table":)\{.*?"\}(?=,"path":)/s
const COLUMNS = /(?<="columns":)\[.*?"type":"[a-z]+"\}\]/s
const NAMES = /(?<="members":\{"names":)\[.*?"\](?=,"rows":")/s
const RANGE = /"startNs":\{"\$bigint":"(-?\d+)"\},"endNs":\{"\$bigint":"(-?\d+)"\},/

export class EntryParser {
  readonly #parsed = new Map<string, unknown>()

  file(text: string): FileEntry {
    const names = NAMES.exec(text)
    if (names === null) return this.#withoutMembers(text)
    const file = this.#withoutMembers(`${text.slice(0, names.index)}0${text.slice(names.index + names[0].length)}`)
    return { ...file, members: { names: this.#shared(names[0]), rows: file.members!.rows } }
  }

  #withoutMembers(text: string): FileEntry {
    const table = TABLE.exec(text)
    const columns = COLUMNS.exec(text)
    if (table === null || columns === null || columns.index < table.index) return parseJson(text) as FileEntry
    const between = text.slice(table.index + table[0].length, columns.index)
    const rest = `${text.slice(0, table.index)}0${between}0${text.slice(columns.index + columns[0].length)}`
    const file = parseJson(rest) as { table: TableName; columns: readonly FileColumn[] }
    file.table = this.#shared(table[0])
    file.columns = this.#shared(columns[0])
    return file as FileEntry
  }

  /** Each field of the stored list has the range of the shard group. */
  types(key: string, text: string): StoredTypes {
    const found = RANGE.exec(text)
    if (found === null) {
      const fields = parseJson(text) as (TimeRange & StoredTypes['fields'][number])[]
      return { key, range: { startNs: fields[0].startNs, endNs: fields[0].endNs }, fields }
    }
    const range = { startNs: BigInt(found[1]), endNs: BigInt(found[2]) }
    return { key, range, fields: this.#shared(text.replaceAll(found[0], '')) }
  }

  #shared<T>(text: string): T {
    let value = this.#parsed.get(text)
    if (value === undefined) this.#parsed.set(text, (value = parseJson(text)))
    return value as T
  }
}
