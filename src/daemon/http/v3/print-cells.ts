/** Prints the cells of a table as InfluxDB 3 does in JSON, CSV and its `pretty` format. Pure. */

import { type Column, DAY_NS, isValid, printTime, SECOND_NS, zoneOffsetOf } from '../../../engine/index.ts'
import type { TableField, TableType } from '../encode/table-events.ts'

/** Returns null for a missing value. */
export type CellPrinter = (row: number) => string | null

/** With `isJson`, each text is a JSON value. */
export function cellPrinters(
  fields: readonly TableField[],
  columns: readonly Column[],
  isJson: boolean,
): CellPrinter[] {
  const rest = [...columns]
  const printerOf = (type: TableType): CellPrinter => {
    if (type.kind === 'selected') {
      const [value, time] = [printerOf(type.value), printerOf({ kind: 'time' })]
      return (row) => (time(row) === null ? null : printStruct({ value: value(row), time: time(row) }, isJson))
    }
    const { values, validity } = rest.shift()!
    const print = valuePrinter(type, isJson) as (value: unknown) => string
    const isQuoted = isJson && ['string', 'time', 'duration', 'date'].includes(type.kind)
    return (row) => {
      if (!isValid(validity, row)) return null
      return isQuoted ? JSON.stringify(print(values[row])) : print(values[row])
    }
  }
  return fields.map(({ type }) => printerOf(type))
}

function valuePrinter(type: Exclude<TableType, { kind: 'selected' }>, isJson: boolean): (value: never) => string {
  switch (type.kind) {
    case 'float':
      return (value: number) => printFloat(value, isJson)
    case 'float32':
      return (value: number) => printFloat(shortestFloat32(value), isJson)
    case 'boolean':
      return (value: number) => String(value !== 0)
    case 'time':
      return timePrinter(type.zone)
    case 'duration':
      return printDuration
    case 'date':
      return (days: bigint) => new Date(Number(days * (DAY_NS / 1_000_000n))).toISOString().split('T')[0]
    default:
      return String
  }
}

function printStruct(members: Record<string, string | null>, isJson: boolean): string {
  const entries = Object.entries(members)
  if (!isJson) return `{${entries.map(([name, text]) => `${name}: ${text ?? ''}`).join(', ')}}`
  return `{${entries.flatMap(([name, text]) => (text === null ? [] : `"${name}":${text}`))}}`
}

/** A whole number gets `.0`, and in JSON so does a whole mantissa. */
function printFloat(value: number, isJson: boolean): string {
  if (!Number.isFinite(value)) return isJson ? 'null' : String(value).replace('Infinity', 'inf')
  const text = Object.is(value, -0) ? '-0' : String(value)
  if (!text.includes('e')) return text.includes('.') ? text : `${text}.0`
  const [mantissa, exponent] = text.split('e')
  return `${mantissa}${isJson && !mantissa.includes('.') ? '.0' : ''}e${Number(exponent)}`
}

/** The number with the fewest digits that is the same 32-bit float. */
function shortestFloat32(value: number): number {
  for (let digitCount = 1; digitCount < 10; digitCount++) {
    const short = Number(value.toPrecision(digitCount))
    if (Object.is(Math.fround(short), Math.fround(value))) return short
  }
  return value
}

/** A time has 0, 3, 6 or 9 decimals. Only one with a zone has an offset, or `Z`. */
function timePrinter(zone: string | undefined): (timeNs: bigint) => string {
  const offsetOf = zone === undefined ? () => 0n : zoneOffsetOf(zone)
  return (timeNs) => {
    const text = printTime(timeNs, Number(offsetOf(timeNs) / SECOND_NS))
    const [, seconds, decimals = '', offset] = /^(.{19})(?:\.(\d+))?(.*)$/.exec(text)!
    const fraction = decimals && `.${decimals.padEnd(3 * Math.ceil(decimals.length / 3), '0')}`
    return seconds + fraction + (zone === undefined ? '' : offset)
  }
}

/** ISO 8601, in seconds only. */
function printDuration(durationNs: bigint): string {
  if (durationNs === 0n) return 'P0D'
  const sizeNs = durationNs < 0n ? -durationNs : durationNs
  const fraction = `.${String(sizeNs % SECOND_NS).padStart(9, '0')}`.replace(/\.?0*$/, '')
  return `${durationNs < 0n ? '-' : ''}PT${sizeNs / SECOND_NS}${fraction}S`
}
