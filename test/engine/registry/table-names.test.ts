import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { nameColumns } from '../../../src/engine/parquet/name-columns.js'
import type { FileEntry } from '../../../src/engine/registry/file-entry.js'
import type { MetaChange } from '../../../src/engine/registry/meta-change.js'
import { Registry } from '../../../src/engine/registry/registry.js'
import { columnOf, TableNames } from '../../../src/engine/registry/table-names.js'
import { typesKey } from '../../../src/engine/registry/types-entry.js'

const table = { database: 'db', retentionPolicy: 'r', measurement: 'm",é' }

async function openRegistry(isEncoding: boolean): Promise<Registry> {
  const folder = await mkdtemp(path.join(tmpdir(), 'names-'))
  const registry = await Registry.open(path.join(folder, 'meta'))
  onTestFinished(() => registry.close().then(() => rm(folder, { recursive: true })))
  registry.mayEncodeNames = () => isEncoding
  return registry
}

function put(id: number): MetaChange[] {
  const type = id === 3 ? 'string' : 'float'
  const fields = Array.from({ length: 300 }, (_, i) => ({ name: `"f${100 * id + ((7 * i) % 300)}`, type }) as const)
  const columns: FileEntry['columns'] = nameColumns([fields[0].name], fields)
  const span = { startNs: BigInt(id), endNs: BigInt(id + 1), groupNs: 1n }
  const run = { ...span, isDormant: id === 2, fields: new Map(fields.map(({ name, type }) => [name, type])) }
  return [
    { kind: 'put-file', file: { id, table, path: 'p', columns, rowCount: 1 } as FileEntry },
    { kind: 'put-types', table, run, form: id % 2 === 0 ? 'list' : 'run' },
  ]
}

function remove(id: number): MetaChange[] {
  return [
    { kind: 'remove-file', id, sha256: '' },
    { kind: 'remove-types', key: typesKey(table, BigInt(id)) },
  ]
}

async function dump(registry: Registry): Promise<string[]> {
  const snapshot = registry.snapshot()
  const lines: string[] = []
  for await (const { key, value } of snapshot.entries()) lines.push(`${Buffer.from(key)} ${Buffer.from(value)}`)
  await snapshot.close()
  return lines.filter((line) => !line.startsWith('revision'))
}

test('a snapshot is the same with and without dictionaries, and the feature lasts as long as they do', async () => {
  const [plain, encoded] = [await openRegistry(false), await openRegistry(true)]
  const stale: MetaChange = { kind: 'set-features', features: ['stamps'] }
  for (const changes of [[1, 2].flatMap(put), [stale], remove(1), put(3), put(4)]) {
    await plain.apply(changes)
    await encoded.apply(changes)
    await encoded.sweepNames()
    expect(await encoded.features()).toContain('field-names')
    expect(await dump(encoded)).toEqual(await dump(plain))
  }
  await encoded.apply([2, 3, 4].flatMap(remove))
  await encoded.sweepNames()
  expect(await encoded.features()).toEqual(['stamps'])
})

test('an outdated or lost dictionary gives no names', () => {
  const reference = new TableNames(null).encode([columnOf(['new', 'float'])], 'file')
  expect(new TableNames('[["new","float"]]').decode(reference)).toHaveLength(1)
  expect(new TableNames('[["old","float"]]').decode(reference)).toBeNull()
  expect(new TableNames(null).decode(reference)).toBeNull()
})
