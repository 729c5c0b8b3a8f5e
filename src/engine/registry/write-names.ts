/**
 * Writes the dictionaries of table-names.ts. Each batch reads those that it needs from the store, and writes them together with the
 * entries and the feature `field-names`. So they take no memory in between, and a failed batch leaves nothing to undo.
 */

import { setImmediate } from 'node:timers/promises'
import { bytesText } from '../domain/collections/bytes-text.js'
import { groupBy } from '../domain/collections/group-by.js'
import { forEachRun, type NumberRuns } from '../domain/collections/number-runs.js'
import type { TableName } from '../domain/table-name.js'
import type { Feature } from './directory-format.js'
import { operationsOf } from './encode-changes.js'
import type { MetaChange } from './meta-change.js'
import type { Operation, RegistryStore } from './registry-store.js'
import { columnOf, namesKey, splitReference, TableNames, withReference } from './table-names.js'
import { TypesParser } from './types-entry.js'

/** An entry keeps a shorter list, so that earlier releases can open most directories. */
const OWN_NAMES_MAX = 128
/** A larger dictionary would slow down each batch. Further entries of its table keep their names. */
const NAME_COUNT_MAX = 2 ** 17
const ENTRIES_PER_TURN = 16

type ListChange = Extract<MetaChange, { kind: 'put-file' | 'put-types' }>
type Put = Extract<Operation, { type: 'put' }>

interface NameStore {
  readonly store: RegistryStore
  readonly features: () => Promise<readonly Feature[]>
}

/** As `operationsOf`. With `isEncoding`, long lists refer to dictionaries. */
export async function operationsWithNames(
  { store, features }: NameStore,
  changes: readonly MetaChange[],
  isEncoding: boolean,
): Promise<Iterable<Operation>> {
  const byTable = groupBy(isEncoding ? changes.filter(hasLongList) : [], (change) => namesKey(tableOf(change)))
  const chosen = changes.findLast((change) => change.kind === 'set-features')?.features
  if (byTable.size === 0 && chosen === undefined) return operationsOf(changes)
  const encoded = new Map<MetaChange, Operation[]>()
  const last: Operation[] = []
  for (const [key, own] of byTable) {
    const names = new TableNames(await store.text(key))
    for (const change of own) {
      if (names.count > NAME_COUNT_MAX) break
      encoded.set(change, encodeChange(change, names))
      if (encoded.size % ENTRIES_PER_TURN === 0) await setImmediate()
    }
    if (names.hasGrown) last.push(put(key, names.print()))
  }
  // The caller may have read its features before the first dictionary was written.
  const stored = await features()
  if (encoded.size > 0 || stored.includes('field-names'))
    last.push(
      ...operationsOf([{ kind: 'set-features', features: [...new Set<Feature>(chosen ?? stored).add('field-names')] }]),
    )
  return inOrder(changes, encoded, last)
}

/** Frees the names that no entry refers to. The feature goes with the last dictionary. */
export async function sweepOperations({ store, features }: NameStore): Promise<Operation[]> {
  const references = await readReferences(store)
  const operations: Operation[] = []
  for await (const entries of store.texts('names')) {
    for (const [key, text] of entries) {
      const swept = new TableNames(text).print(numbersIn(references.get(key) ?? []))
      if (swept !== text)
        operations.push(references.has(key) ? put(key, swept) : { type: 'del', key: Buffer.from(key) })
    }
  }
  if (references.size > 0) return operations
  const others = (await features()).filter((feature) => feature !== 'field-names')
  return [...operations, ...operationsOf([{ kind: 'set-features', features: others }])]
}

function hasLongList(change: MetaChange): change is ListChange {
  if (change.kind === 'put-file') return change.file.columns.length > OWN_NAMES_MAX
  return change.kind === 'put-types' && change.run.fields.size > OWN_NAMES_MAX
}

function tableOf(change: ListChange): TableName {
  return change.kind === 'put-file' ? change.file.table : change.table
}

function encodeChange(change: ListChange, names: TableNames): Operation[] {
  const isFile = change.kind === 'put-file'
  const reference = isFile
    ? names.encode([...change.file.columns], 'file')
    : names.encode(Array.from(change.run.fields, columnOf), change.form)
  const [entry, ...others] = operationsOf([
    isFile
      ? { ...change, file: { ...change.file, columns: [] } }
      : { ...change, form: 'run', run: { ...change.run, fields: new Map() } },
  ])
  const value = Buffer.from(withReference(reference, bytesText((entry as Put).value)))
  return [{ type: 'put', key: entry.key, value }, ...others]
}

function* inOrder(changes: readonly MetaChange[], encoded: ReadonlyMap<MetaChange, Operation[]>, last: Operation[]) {
  for (const change of changes) yield* encoded.get(change) ?? operationsOf([change])
  yield* last
}

/** By `namesKey`. */
async function readReferences(store: RegistryStore): Promise<Map<string, Set<NumberRuns>>> {
  const references = new Map<string, Set<NumberRuns>>()
  const parser = new TypesParser()
  for (const kind of ['file', 'types']) {
    for await (const entries of store.texts(kind)) {
      for (const [key, text] of entries) {
        const split = splitReference(text)
        if (split === null) continue
        const { table } = kind === 'file' ? JSON.parse(text) : parser.parse(key.slice('types\0'.length), split.rest)
        const own = references.get(namesKey(table)) ?? new Set()
        references.set(namesKey(table), own.add(split.reference.runs))
      }
    }
  }
  return references
}

function numbersIn(lists: Iterable<NumberRuns>): Set<number> {
  const numbers = new Set<number>()
  for (const runs of lists) {
    forEachRun(runs, (from, to) => {
      for (let number = from; number < to; number++) numbers.add(number)
    })
  }
  return numbers
}

function put(key: string, text: string): Put {
  return { type: 'put', key: Buffer.from(key), value: Buffer.from(text) }
}
