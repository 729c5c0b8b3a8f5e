import { expect, onTestFinished, test } from 'vitest'
import { openTestEngine } from '../open-test-engine.js'

/** By UTF-8 bytes the emoji is the greater one, and in JavaScript's order the smaller one. */
const [SMALLER, GREATER] = ['\uff01', '😀']

test.each([
  ['the ends of series', 100_000, ''],
  ['SQL', 0, ''],
  ['the operators', 100_000, " WHERE s != ''"],
])('the first and last text of several series is the same from %s', async (_, narrowRowCountMax, where) => {
  const db = await openTestEngine({ narrowRowCountMax })
  onTestFinished(() => db.remove())
  const lines = Array.from({ length: 50 }, (_, time) => [
    `m,core=a s="${SMALLER}${time}" ${time}`,
    `m,core=b s="${GREATER}${time}" ${time}`,
  ])
  await db.write(lines.flat().join('\n'))
  await db.engine.flush()
  const text = `SELECT first(s), last(s) FROM m${where}`
  expect(await db.ask(text)).toEqual([`m | time=0 first=${GREATER}0 last=${GREATER}49`])
  const analysed = (await db.ask(`EXPLAIN ANALYZE ${text}`)).join('\n')
  expect(analysed).toMatch(where === '' ? /rows_read: 1\b/ : /rows_read: 100\b/)
})
