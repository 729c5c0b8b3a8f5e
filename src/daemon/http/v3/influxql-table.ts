/**
 * Runs one InfluxQL statement for a client of InfluxDB 3, and joins its series into one table. The columns of a SELECT are the
 * measurement, the time, the tags of GROUP BY, and the selected columns. The plan gives them, so they are known also without rows.
 */

import { bindParamsOf, type Json } from '../../../client/codec/parse-bind-params.ts'
import {
  type Column,
  castColumn,
  compareBytewise,
  concatColumns,
  HyperbyteError,
  isValid,
  parseQuery,
  type QueryEvent,
  type SelectPlan,
  type SeriesFrame,
  type Statement,
  validityWordCount,
} from '../../../engine/index.ts'
import type { Identity } from '../../auth/identity.ts'
import { authorizerOf } from '../../auth/query-authorizer.ts'
import type { TableEvent, TableField } from '../encode/table-events.ts'
import type { CommonRequest } from '../send-events.ts'
import type { ServerContext } from '../server-context.ts'

/** A field of the table, and where a frame has its values. */
interface FrameField extends TableField {
  readonly columnOf: (frame: SeriesFrame) => Column
}

const MEASUREMENT: FrameField = {
  name: 'iox::measurement',
  type: { kind: 'string' },
  columnOf: ({ name, rowCount }) => repeated(name, rowCount),
}

export async function* influxqlTable(
  { engine }: ServerContext,
  identity: Identity,
  values: ReadonlyMap<string, Json>,
  common: CommonRequest,
): AsyncGenerator<TableEvent> {
  const params = values.size === 0 ? null : bindParamsOf(Object.fromEntries(values))
  const statement = requireOneRead(parseQuery(common.text, params))
  let plan: SelectPlan | undefined
  const authorizer = authorizerOf(identity, engine.catalog)
  const onSelectPlan = (planned: SelectPlan) => void (plan ??= planned)
  let fields: readonly FrameField[] | undefined
  for await (const event of engine.query({ ...common, params, authorizer, isReadOnlyContext: true, onSelectPlan })) {
    const frames = framesOf(event)
    if (fields === undefined) {
      const [first] = frames
      fields =
        statement.kind === 'select' ? selectedFields(plan!, first) : shownFields(statement, first, common.database)
      yield { kind: 'schema', fields }
    }
    const rowCount = frames.reduce((sum, frame) => sum + frame.rowCount, 0)
    if (rowCount === 0) continue
    const pieces = frames.map((frame) => ({
      columns: fields!.map((field) => typedColumn(field, frame)),
      from: 0,
      to: frame.rowCount,
    }))
    yield { kind: 'rows', rowCount, columns: fields.map((_, at) => concatColumns(pieces, at, rowCount)) }
  }
}

function requireOneRead(statements: readonly Statement[]): Statement {
  const [statement] = statements
  if (statements.length !== 1) throw new HyperbyteError('invalid', 'a request must have exactly one InfluxQL statement')
  const read = statement.kind === 'explain' ? statement.statement : statement
  if (read.kind.startsWith('show-') || (read.kind === 'select' && read.target === null)) return statement
  throw new HyperbyteError(
    'unsupported',
    'the API of InfluxDB 3 runs only SELECT, SHOW and EXPLAIN; send other statements to /query',
  )
}

function framesOf(event: QueryEvent): readonly SeriesFrame[] {
  if (event.kind === 'frames') return event.frames
  if (event.error !== null) throw new HyperbyteError(event.errorCode ?? 'invalid', event.error)
  return []
}

function selectedFields(plan: SelectPlan, first: SeriesFrame | undefined): FrameField[] {
  const selected = plan.columns.map(({ name, expr, staticType }, at): FrameField => {
    const kind = first?.columns[at + 1].column.type ?? expr.type
    const isStored = expr.kind === 'column' && expr.index >= plan.calls.length && plan.subqueries.length === 0
    const role = staticType === 'tag' ? 'tag' : isStored ? 'field' : undefined
    return { name, type: { kind }, role, columnOf: ({ columns }) => columns[at + 1].column }
  })
  const time: FrameField = {
    name: plan.timeName,
    type: { kind: 'time', zone: plan.timeZone ?? undefined },
    role: plan.calls.length === 0 ? 'timestamp' : undefined,
    columnOf: ({ columns }) => columns[0].column,
  }
  // A frame has its tags in this order.
  const tags = plan.dimensions
    .toSorted(compareBytewise)
    .map(tagField)
    .filter(({ name }) => !selected.some((each) => each.name === name && each.role === 'tag'))
  return [MEASUREMENT, time, ...tags, ...selected]
}

function shownFields({ kind }: Statement, first: SeriesFrame | undefined, database: string): FrameField[] {
  const own = (first?.columns ?? []).map(
    ({ name, column }, at): FrameField => ({
      name,
      type: { kind: column.type },
      role: kind === 'show-tag-values' && name === 'value' ? 'tag' : undefined,
      columnOf: (frame) => {
        if (frame.columns[at]?.name === name) return frame.columns[at].column
        throw new HyperbyteError('unsupported', 'the answer has several tables; send this statement to /query')
      },
    }),
  )
  const ofDatabase = { ...MEASUREMENT, name: 'iox::database' }
  if (kind === 'show-databases') return [{ ...ofDatabase, ...(own[0] && { columnOf: own[0].columnOf }) }]
  if (kind !== 'show-retention-policies')
    return [MEASUREMENT, ...(first?.tags ?? []).map(([key], at) => tagField(key, at)), ...own]
  return [{ ...ofDatabase, columnOf: ({ rowCount }) => repeated(database, rowCount) }, ...own.slice(0, 2)]
}

function tagField(name: string, at: number): FrameField {
  const columnOf = ({ tags, rowCount }: SeriesFrame) => repeated(tags![at][1], rowCount)
  return { name, type: { kind: 'string' }, role: 'tag', columnOf }
}

/** An empty tag is a missing one. */
function repeated(text: string, rowCount: number): Column {
  const validity = text === '' ? new Uint32Array(validityWordCount(rowCount)) : null
  return { type: 'string', values: Array(rowCount).fill(text), validity }
}

/** A table has one type for a column, but two measurements can give a function different ones. */
function typedColumn({ name, type, columnOf }: FrameField, frame: SeriesFrame): Column {
  const column = columnOf(frame)
  const kind = type.kind as Column['type']
  for (let row = 0; column.type !== kind && row < frame.rowCount; row++) {
    if (!isValid(column.validity, row)) continue
    throw new HyperbyteError(
      'unsupported',
      `${name} has the types ${kind} and ${column.type}; cast it, as in ${name}::float`,
    )
  }
  return castColumn(column, kind, frame.rowCount)
}
