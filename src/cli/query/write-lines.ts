/**
 * `--format line`: writes the rows of a SELECT as line protocol while they arrive. Each point is written exactly as it is
 * stored. When the type of a value, or whether a column is a tag, is unclear, the command stops and does not guess.
 */

import { encodeLines } from '../../client/codec/encode-line-protocol.ts'
import type { QueryCall, Target } from '../../client/target.ts'
import type { FieldType, PointColumns } from '../../engine/index.ts'
import { OperationError } from '../failure/operation-error.ts'
import type { AnswerSink } from './answer-sink.ts'
import { readTypedRows } from './read-typed-rows.ts'
import type { RowLimit } from './row-limit.ts'
import {
  type ColumnTypes,
  checkPoints,
  columnNames,
  parseTypedSelect,
  readColumnTypes,
  type TypedSelect,
} from './typed-select.ts'

/** Resolves with the number of rows that line protocol cannot represent, or not completely. */
export async function writeLines(
  target: Target,
  call: QueryCall,
  { sink, limit }: { readonly sink: AnswerSink; readonly limit: RowLimit },
): Promise<number> {
  const select = parseTypedSelect(call, 'line')
  checkPoints(select)
  const types = await readColumnTypes(target, select, call)
  checkNames(select, types)
  const declared = new Map([...types].map(([name, set]) => [name, [...set]]))
  let lostCount = 0
  for await (const points of readTypedRows(target, { select, call, declared, limit })) {
    checkTypes(points, types)
    const { lines, unspelledCount } = encodeLines(points)
    lostCount += unspelledCount
    if (lines.length > 0 && !(await sink.write(lines.join('\n') + '\n'))) break
  }
  return lostCount
}

/** Finds selected tags before the first row is written, because the first series may not have the tag. */
function checkNames(select: TypedSelect, types: ColumnTypes): void {
  const unknown = columnNames(select).find((name) => !types.has(name))
  if (types.size > 0 && unknown !== undefined) throw notField(unknown)
}

function checkTypes({ fields }: PointColumns, types: ColumnTypes): void {
  for (const { name, type } of fields) {
    const stored = types.get(name)
    if (stored === undefined) throw notField(name)
    const [only] = stored
    if (stored.size > 1 || only !== type) throw ambiguous(name, stored, type)
  }
}

function notField(name: string): OperationError {
  return new OperationError(`the column "${name}" is not a field, and may be a tag`, {
    exit: 'usage',
    hint: 'select only fields; GROUP BY * adds the tags',
  })
}

function ambiguous(name: string, stored: ReadonlySet<FieldType>, answered: FieldType): OperationError {
  const types = [...new Set([...stored, answered])]
  return new OperationError(`the field "${name}" has several types (${types.join(', ')}), but a result has one`, {
    exit: 'conflict',
    hint: `select from one measurement at a time, or name the type: "${name}"::${answered}`,
  })
}
