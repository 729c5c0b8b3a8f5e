/** Runs a statement of InfluxDB 3's SQL, and gives its table in the notation of the recorded answers. */

import { type Json, parseJson } from '../../src/client/codec/parse-bind-params.ts'
import type { Identity } from '../../src/daemon/auth/identity.ts'
import type { TableField, TableType } from '../../src/daemon/http/encode/table-events.ts'
import type { CommonRequest } from '../../src/daemon/http/send-events.ts'
import { sqlTable } from '../../src/daemon/http/v3/sql-table.ts'
import { type Column, isValid } from '../../src/engine/index.ts'
import { queryRequestOf, type TestEngine } from '../engine/open-test-engine.ts'

export interface Wishes extends Partial<CommonRequest> {
  readonly params?: object | undefined
  readonly identity?: Identity
}

/** 2026-03-29T02:00:00Z */
export const NOW_NS = 1_774_749_600_000_000_000n

export async function askTable(
  { engine }: TestEngine,
  text: string,
  { params = {}, identity, ...wishes }: Wishes = {},
) {
  const values = new Map(Object.entries(parseJson(JSON.stringify(params)) as Record<string, Json>))
  const common = { ...queryRequestOf(text, 'db'), nowNs: NOW_NS, ...wishes } as CommonRequest
  let fields: readonly TableField[] = []
  const rows: unknown[][] = []
  for await (const event of sqlTable({ engine }, identity ?? { kind: 'unrestricted' }, values, common)) {
    if (event.kind === 'schema') fields = event.fields
    else
      for (let row = 0; row < event.rowCount; row++) {
        const columns = [...event.columns]
        rows.push(fields.map(({ type }) => cellOf(type, columns, row)))
      }
  }
  return { fields, rows }
}

/** Takes its columns from the start of the list. */
function cellOf(type: TableType, columns: Column[], row: number): unknown {
  if (type.kind === 'selected')
    return { value: cellOf(type.value, columns, row), time: cellOf({ kind: 'time' }, columns, row) }
  const column = columns.shift()!
  const carrier = { float32: 'float', int32: 'integer', duration: 'integer', date: 'integer' }[type.kind as string]
  if (column.type !== (carrier ?? type.kind)) throw new Error(`a field of ${type.kind} has a column of ${column.type}`)
  if (!isValid(column.validity, row)) return null
  const value = column.values[row]
  switch (type.kind) {
    case 'time':
      return printTime(value as bigint, type.zone)
    case 'date':
      return new Date(Number(value) * 86_400_000).toISOString().slice(0, 10)
    case 'duration':
      return value === 0n ? 'P0D' : `PT${Number(value) / 1e9}S`
    case 'boolean':
      return value === 1
    case 'float32':
      return Number((value as number).toPrecision(7))
    default:
      return typeof value === 'bigint' && Number.isSafeInteger(Number(value)) ? Number(value) : value
  }
}

function printTime(timeNs: bigint, zone: string | undefined): string {
  const time = new Temporal.ZonedDateTime(timeNs, zone ?? 'UTC')
  const clock = time
    .toPlainDateTime()
    .toString({ fractionalSecondDigits: 9 })
    .replace(/\.0{9}$|(000){1,2}$/, '')
  return zone === undefined ? clock : clock + time.offset.replace('+00:00', 'Z')
}
