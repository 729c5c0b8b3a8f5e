/**
 * Settles fields that have one type in some shards and another in others. The user chooses how:
 *
 *   fail    do not start          keep    each shard group keeps its own type, as in the source
 *   float   numbers become floats suffix  other types than the first go to `name_integer`, `name_string`, …
 *   skip    values of other types than the first are left out and reported
 *
 * Pure: columns in, columns out.
 */

import { type FieldColumn, type FieldType, isValid, type PointColumns } from '../../engine/index.js'
import type { PlannedMeasurement } from './backfill-plan.js'

export const TYPE_CHOICES = ['fail', 'keep', 'float', 'suffix', 'skip'] as const
export type TypeChoice = (typeof TYPE_CHOICES)[number]

export interface SettledColumns {
  readonly columns: PointColumns
  /** The fields that were left out, for the same rows; null when none was. */
  readonly skipped: PointColumns | null
}

/** For each field of a measurement, its types in order of precedence. */
export type FieldTypes = ReadonlyMap<string, readonly FieldType[]>

export function fieldTypesOf({ fields }: PlannedMeasurement): FieldTypes {
  return new Map(fields.map(({ name, types }) => [name, types]))
}

/** `v_string`, or `v_string_2` if the measurement has a field of that name already. */
export function suffixedName(name: string, type: FieldType, taken: FieldTypes): string {
  let suffixed = `${name}_${type}`
  for (let number = 2; taken.has(suffixed); number++) suffixed = `${name}_${type}_${number}`
  return suffixed
}

export function settleTypes(columns: PointColumns, fieldTypes: FieldTypes, choice: TypeChoice): SettledColumns {
  if (choice === 'keep' || choice === 'fail') return { columns, skipped: null }
  const kept: FieldColumn[] = []
  const skipped: FieldColumn[] = []
  for (const field of columns.fields) {
    const settled = settle(field, fieldTypes, choice, columns.rowCount)
    if (settled === null) skipped.push(field)
    else kept.push(settled)
  }
  return {
    columns: { ...columns, fields: kept },
    skipped: skipped.length === 0 ? null : { ...columns, fields: skipped },
  }
}

function settle(
  field: FieldColumn,
  fieldTypes: FieldTypes,
  choice: 'float' | 'suffix' | 'skip',
  rowCount: number,
): FieldColumn | null {
  const types = fieldTypes.get(field.name) ?? []
  if (types.length < 2) return field
  const isFirst = field.type === types[0]
  switch (choice) {
    case 'float':
      if (field.type === 'float') return field
      if (field.type === 'integer' || field.type === 'unsigned') return toFloat(field, rowCount)
      return isFirst ? field : null
    case 'suffix':
      return isFirst ? field : { ...field, name: suffixedName(field.name, field.type, fieldTypes) }
    case 'skip':
      return isFirst ? field : null
  }
}

function toFloat(field: Extract<FieldColumn, { type: 'integer' | 'unsigned' }>, rowCount: number): FieldColumn {
  const values = new Float64Array(rowCount)
  for (let row = 0; row < rowCount; row++) {
    if (isValid(field.validity, row)) values[row] = Number(field.values[row])
  }
  return { name: field.name, type: 'float', values, validity: field.validity }
}
