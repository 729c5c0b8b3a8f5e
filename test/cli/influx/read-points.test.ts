/** CSV follows the rules of the original `influx write`, not the guesses of an import. */

import { expect, test } from 'vitest'
import { type Input, readPoints } from '../../../src/cli/influx/read-points.js'

const CSV: Input = {
  files: [],
  urls: [],
  inline: '',
  format: 'csv',
  precision: 's',
  headers: [],
  skippedLineCount: 0,
  skipsBadRows: false,
  isDebug: false,
}

async function linesOf(inline: string, changes: Partial<Input> = {}): Promise<string[]> {
  const all: string[] = []
  for await (const { lines } of readPoints({ ...CSV, inline, ...changes })) all.push(...lines)
  return all
}

test('a row without a time gets the present one', async () => {
  expect(await linesOf('m|measurement,v\nx,1i\n')).toEqual([expect.stringMatching(/^x v=1i \d{19}$/)])
})

test('a row that does not fit its types is named by its line', async () => {
  await expect(linesOf('m|measurement,v|long,w,t|dateTime\nx,no,1,1\nx,2,2,2\n')).rejects.toThrow(
    'line 2: v does not fit its data type long',
  )
})

test('a table needs a measurement', async () => {
  await expect(linesOf('x,y\n1,2\n')).rejects.toThrow('no measurement supplied')
})

test('line protocol passes unchanged, without the skipped lines', async () => {
  expect(await linesOf('title\nm v=1 1\nm v=2 2', { format: 'lp', skippedLineCount: 1 })).toEqual([
    'm v=1 1',
    'm v=2 2',
  ])
})
