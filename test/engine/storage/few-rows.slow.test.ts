/** A few rows are flushed by code of their own: what it writes is what DuckDB would have written. */

import { readdir, readFile } from 'node:fs/promises'
import path from 'node:path'
import { type FileMetaData, parquetMetadata } from 'hyparquet'
import { afterEach, expect, test } from 'vitest'
import { openTestEngine, type TestEngine } from '../open-test-engine.js'

/** Enough for DuckDB. */
const FILLER = Array.from({ length: 10_000 }, (_, i) => `m,host=filler v=1 ${i}`)

const opened: TestEngine[] = []

afterEach(async () => {
  for (const db of opened.splice(0)) await db.remove()
})

async function openBoth(): Promise<{ few: TestEngine; many: TestEngine }> {
  const [few, many] = [await openTestEngine(), await openTestEngine()]
  opened.push(few, many)
  await many.write(FILLER.join('\n'))
  return { few, many }
}

async function footer(db: TestEngine) {
  const root = path.join(db.dataDir, 'data')
  const [name] = (await readdir(root, { recursive: true })).filter((file) => file.endsWith('.parquet'))
  const bytes = await readFile(path.join(root, name))
  return parquetMetadata(bytes.buffer.slice(bytes.byteOffset, bytes.byteOffset + bytes.byteLength) as ArrayBuffer)
}

function notesOf({ key_value_metadata: pairs = [] }: FileMetaData) {
  return JSON.parse(pairs.find(({ key }) => key === 'hyperbyte')!.value!)
}

test('a few rows make the file that many would, to the types of the columns', async () => {
  const { few, many } = await openBoth()
  const line = 'm,host=a,größe=x v=1.5,up=true,note="é",n=-3i,big=18446744073709551615u,host="field" 5'
  for (const db of [few, many]) {
    await db.write(line)
    await db.engine.flush()
  }
  const [ours, theirs] = [await footer(few), await footer(many)]
  expect(ours.schema.slice(1)).toEqual(theirs.schema.slice(1))
  const [{ records, ...notes }, { records: _, ...theirNotes }] = [notesOf(ours), notesOf(theirs)]
  expect(notes).toEqual(theirNotes)
  expect(notes.table).toEqual({ database: 'db', retentionPolicy: 'autogen', measurement: 'm' })
  expect(records).toHaveLength(2)
})

test('repeated points, missing values and deleted rows come out as from DuckDB', async () => {
  const { few, many } = await openBoth()
  const texts = ['', 'a"b', 'x'.repeat(300), 'é\u{1f600}\uffff']
  const value = [
    (i: number) => `f=${(i * 0.1 - 3).toFixed(3)}`,
    (i: number) => `i=${(BigInt(i) * 7_919_000_000_007n) % 9_223_372_036_854_775_807n}i`,
    (i: number) => `s="${texts[i % 4].replace(/"/g, '\\"')}"`,
    (i: number) => `b=${i % 3 === 0}`,
  ]
  const lines = Array.from({ length: 400 }, (_, i) => {
    const tags = i % 5 === 0 ? '' : `,dc=d${i % 2}`
    return `m,host=h${i % 7}${tags} ${value[(i * 3) % 4](i)},${value[(i + 1) % 4](i)} ${(i * 37) % 90}`
  })
  const answers = []
  for (const db of [few, many]) {
    await db.write(lines.slice(0, 200).join('\n'))
    await db.ask("DELETE FROM m WHERE host = 'h3' AND time < 50")
    await db.write(lines.slice(200).join('\n'))
    await db.ask('DELETE FROM m WHERE time = 11')
    await db.engine.flush()
    answers.push(await db.ask("SELECT f, i, s, b FROM m WHERE host != 'filler' GROUP BY host, dc"))
  }
  expect(answers[0].length).toBeGreaterThan(200)
  expect(answers[0]).toEqual(answers[1])
})

test('points of many weeks and measurements are each where they belong', async () => {
  const db = await openTestEngine()
  opened.push(db)
  const weekNs = 604_800_000_000_000n
  const lines = Array.from({ length: 60 }, (_, i) => `m${i % 3},host=a v=${i}i ${weekNs * BigInt(i)}`)
  await db.write(lines.join('\n'))
  await db.engine.flush()
  expect(db.engine.observe.stats().parquetFileCount).toBe(60)
  expect(await db.ask('SELECT count(v), sum(v) FROM /m/')).toHaveLength(3)
  expect(await db.ask(`SELECT v FROM m2 WHERE time = ${weekNs * 5n}`)).toEqual([`m2 | time=${weekNs * 5n} v=5`])
})

test('files of a few rows are merged as DuckDB would merge them', async () => {
  const { few, many } = await openBoth()
  const answers = []
  for (const db of [few, many]) {
    for (let round = 0; round < 4; round++) {
      const lines = Array.from({ length: 60 }, (_, i) => {
        const tags = i % 3 === 0 ? '' : `,dc=d${i % 2}`
        return `m,host=h${i % 5}${tags} ${i % 2 === 0 ? 'a' : 'b'}=${round * 100 + i},r${round}="${round}" ${(i + round * 20) % 70}`
      })
      await db.write(lines.join('\n'))
      await db.engine.flush()
      if (round === 2) await db.ask("DELETE FROM m WHERE host = 'h2' AND time < 30")
    }
    await db.engine.requireFiles().compact()
    expect(db.engine.observe.stats().parquetFileCount).toBe(1)
    const after = await db.reopen()
    opened.splice(opened.indexOf(db), 1, after)
    answers.push(await after.ask("SELECT a, b, r0, r1, r2, r3 FROM m WHERE host != 'filler' GROUP BY host, dc"))
  }
  expect(answers[0].length).toBeGreaterThan(100)
  expect(answers[0]).toEqual(answers[1])
})
