/**
 * The source of `from()`, and the rules of pushdown. A source takes operations in this order:
 *
 *   range and filters  →  group  →  an aggregate or aggregateWindow
 *                      →  pivot, limit or keys
 */

import { HyperbyteError } from '../domain/errors.js'
import { finish } from '../domain/work/steps.js'
import type { Operation, Source } from '../flux/storage-port.js'
import type { Chunks } from '../flux/table.js'
import type { Bucket } from '../metadata/buckets/find-bucket.js'
import type { SelectContext } from '../query/select-context.js'
import { isPushable, mentions } from './conditions.js'
import { describeOperation } from './describe-operation.js'
import { mixedTypesError, resolveTypes } from './mixed-types.js'
import { readAggregates } from './read-aggregates.js'
import { readKeys } from './read-keys.js'
import { type Read, readGroups, readPivot, readPoints } from './read-points.js'
import { runsOf, type SelectedField, type Selection, selectFields } from './selection.js'
import { groupIdOf, labelsOf } from './table-layout.js'
import { hasSameWindows } from './window-grid.js'

export interface SourceContext extends SelectContext {
  /** Resolves when no repair changes these rows, and keeps it so until the script ends. */
  hold(selection: Selection): Promise<void>
}

export class StoredSource implements Source {
  readonly #bucket: Bucket
  readonly #context: SourceContext
  readonly #operations: readonly Operation[]

  constructor(bucket: Bucket, context: SourceContext, operations: readonly Operation[] = []) {
    this.#bucket = bucket
    this.#context = context
    this.#operations = operations
  }

  pushDown(operation: Operation): Source | null {
    return this.#accepts(operation)
      ? new StoredSource(this.#bucket, this.#context, [...this.#operations, operation])
      : null
  }

  describe(): string[] {
    return [`from(bucket: ${JSON.stringify(this.#bucket.name)})`, ...this.#operations.map(describeOperation)]
  }

  async *read({ allowsWiderWindows }: { readonly allowsWiderWindows: boolean }): Chunks {
    const context = this.#context
    const { catalog, pace } = context
    const selection = this.#selection()
    if (selection === null) {
      const text = `cannot submit unbounded read to ${JSON.stringify(this.#bucket.name)}; try bounding 'from' with a call to 'range'`
      throw new HyperbyteError('invalid', text)
    }
    await context.hold(selection)
    const last = this.#operations.at(-1)!
    const fields = await pace.run(selectFields(selection, catalog))
    const signed = fields.find(({ mixesSigns }) => mixesSigns)
    if (signed !== undefined && last.kind !== 'keys')
      throw mixedTypesError(signed.name, signed.table.measurement, ['integer', 'unsigned'])
    if (!canPushDown(last, selection, () => fields))
      throw new HyperbyteError(
        'unavailable',
        'the fields of this bucket have changed while the script began; try again',
      )
    const read = { selection, fields, context }
    const chunks = readLast(read, last, allowsWiderWindows)
    const hasMixedFields = fields.some(({ isMixed }) => isMixed)
    for await (const chunk of hasMixedFields ? resolveTypes(read, last, chunks) : chunks) {
      yield chunk
      if (pace.isPauseDue) await pace.pause()
    }
  }

  #accepts(operation: Operation): boolean {
    const lastKind = this.#operations.at(-1)?.kind ?? 'filter'
    const isAggregate = operation.kind === 'aggregate' || operation.kind === 'window'
    if (lastKind !== 'range' && lastKind !== 'filter' && !(lastKind === 'group' && isAggregate)) return false
    if (operation.kind === 'filter') return isPushable(operation.predicate)
    const selection = this.#selection()
    if (selection === null || operation.kind === 'range') return selection === null && operation.kind === 'range'
    if (operation.kind === 'group') return !operation.columns.includes('_time') && !operation.columns.includes('_value')
    if (operation.kind === 'limit') return operation.count > 0
    if (operation.kind === 'window' && !hasSameWindows(operation, selection.range)) return false
    return canPushDown(operation, selection, () => finish(selectFields(selection, this.#context.catalog)))
  }

  /** Null before `range`. */
  #selection(): Selection | null {
    const operations = this.#operations
    const range = operations.find((each) => each.kind === 'range')?.range
    if (range === undefined) return null
    return {
      database: this.#bucket.database.name,
      retentionPolicy: this.#bucket.policy.name,
      range,
      predicate: {
        kind: 'and',
        operands: operations.flatMap((each) => (each.kind === 'filter' ? each.predicate : [])),
      },
      groupColumns: operations.find((each) => each.kind === 'group')?.columns ?? null,
    }
  }
}

/** Whether SELECTs give the operation's result for these fields. Where they do not, the step of the language also words the error. */
function canPushDown(
  operation: Operation,
  { predicate, groupColumns }: Selection,
  list: () => readonly SelectedField[],
): boolean {
  if (operation.kind === 'pivot') {
    const isColumn = ({ name, tagKeys, selectKey }: SelectedField, _: number, [first]: SelectedField[]): boolean =>
      selectKey === first.selectKey && !name.startsWith('_') && !tagKeys.includes(name)
    return !mentions(predicate, '_value') && runsOf(list(), ({ table }) => table).every((run) => run.every(isColumn))
  }
  if (!('function' in operation) || ['count', 'first', 'last'].includes(operation.function)) return true
  const fields = list()
  if (fields.some(({ type }) => type === 'string' || type === 'boolean')) return false
  if (operation.function !== 'mean' || groupColumns === null) return true
  return new Set(fields.map((field) => groupIdOf(labelsOf(field, [], []), groupColumns))).size === fields.length
}

function readLast(read: Read, last: Operation, allowsWiderWindows: boolean): Chunks {
  switch (last.kind) {
    case 'range':
    case 'filter':
      return readPoints(read, 0)
    case 'limit':
      return readPoints(read, last.count)
    case 'group':
      return readGroups(read)
    case 'pivot':
      return readPivot(read)
    case 'keys':
      return readKeys(read, last.needsFields)
    case 'aggregate':
    case 'window':
      return readAggregates(read, last, allowsWiderWindows)
  }
}
