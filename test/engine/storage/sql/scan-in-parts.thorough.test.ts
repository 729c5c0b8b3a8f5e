import { expect, onTestFinished, test } from 'vitest'
import { BY_SQL, openTestEngine, queryRequestOf } from '../../open-test-engine.js'

const ROWS = 600

test.each([
  ['SELECT v FROM m', ROWS],
  ['SELECT v FROM m ORDER BY time DESC', ROWS],
  ['SELECT v FROM m GROUP BY host', ROWS],
  ['SELECT v FROM m GROUP BY half ORDER BY time DESC', ROWS],
  ['SELECT v FROM m LIMIT 530 OFFSET 3', 533],
  ['SELECT v FROM m LIMIT 9000', ROWS],
  ['SELECT v FROM m GROUP BY half ORDER BY time DESC LIMIT 277', 554],
])('%s has the same rows in parts, and DuckDB sorts few of them for a slow reader', async (text, rowCount) => {
  let nowMs = 0
  let db = await openTestEngine({ readLimits: BY_SQL })
  onTestFinished(() => db.remove())
  const lines = Array.from({ length: ROWS }, (_, i) => `m,host=${i % 100},half=${i % 2} v=${i} ${i >> 1}`)
  await db.write(lines.join('\n'))
  const whole = await db.ask(text)
  db = await db.reopen({ readLimits: { ...BY_SQL, sqlPartBytesMin: 256 }, monotonicMs: () => nowMs })
  expect(await db.ask(text)).toEqual(whole)

  const sorted: number[] = []
  const events = db.engine.query({
    ...queryRequestOf(text, 'db'),
    onSql: () => (count) => sorted.push(count),
  })
  for await (const _ of events) nowMs += 100
  expect(sorted.reduce((sum, count) => sum + count)).toBe(rowCount)
  expect(Math.max(...sorted)).toBeLessThan(ROWS / 8)
})

test.each([
  ['v >= 5', true],
  ['v >= 5 AND v < 500', false],
  ['abs(v) >= 5 AND abs(v) < 50', true],
])('a scan where %s is cut into parts only when DuckDB would sort many rows: %s', async (filter, isCut) => {
  const db = await openTestEngine({ readLimits: { ...BY_SQL, sqlPartBytesMin: 256 }, monotonicMs: () => 0 })
  onTestFinished(() => db.remove())
  await db.write(Array.from({ length: ROWS }, (_, i) => `m,host=${i % 100} v=${i} ${i}`).join('\n'))
  let sortCount = 0
  const onSql = (sql: string) => () => {
    if (sql.includes('ORDER BY')) sortCount++
  }
  for await (const _ of db.engine.query({ ...queryRequestOf(`SELECT v FROM m WHERE ${filter}`, 'db'), onSql }));
  expect(sortCount).toBeGreaterThan(0)
  expect(sortCount > 1).toBe(isCut)
})

test('long texts count with their length when a scan is cut into parts', async () => {
  const db = await openTestEngine({ readLimits: { ...BY_SQL, sqlPartBytesMin: 2048 }, monotonicMs: () => 0 })
  onTestFinished(() => db.remove())
  await db.write(Array.from({ length: 100 }, (_, i) => `m v=${i},s="${String(i).padEnd(2000, 'x')}" ${i}`).join('\n'))
  await db.engine.flush()
  const sortCountOf = async (text: string): Promise<number> => {
    const statements: string[] = []
    const onSql = (sql: string) => () => void statements.push(sql)
    for await (const _ of db.engine.query({ ...queryRequestOf(text, 'db'), onSql }));
    return statements.filter((sql) => sql.includes('ORDER BY')).length
  }
  expect(await sortCountOf('SELECT v FROM m')).toBe(1)
  expect(await sortCountOf('SELECT s FROM m')).toBeGreaterThan(1)
  expect(await db.ask('SELECT s FROM m')).toHaveLength(100)
})
