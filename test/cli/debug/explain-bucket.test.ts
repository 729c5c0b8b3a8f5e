import { expect, test } from 'vitest'
import { explainBucket, printLevels } from '../../../src/cli/debug/explain-bucket.ts'
import type { DebugBucket } from '../../../src/client/documents/debug-documents.ts'

const BUCKET: DebugBucket = {
  database: 'd',
  retention_policy: 'autogen',
  measurement: 'cpu',
  bucket: '2026-01-01T00:00:00Z',
  files: 4,
  rows: 100,
  bytes: 4096,
  levels: [
    { level: 0, files: 3, bytes: 3072 },
    { level: 1, files: 1, bytes: 1024 },
  ],
  hidden_files: 0,
  at_rest: false,
  idle_s: 12,
  rest_s: 1200,
  retry_s: null,
  merging: false,
  verdict: 'due',
  merge_files: 4,
  merge_bytes: 4096,
  reason: 'level',
}

test.each([
  [{}, 'due: 4 files of one level are merged into one of the next level, 4.00 KiB'],
  [{ at_rest: true, reason: 'rest' }, 'due: 4 files become one, 4.00 KiB'],
  [{ reason: 'hidden', hidden_files: 1 }, 'due: 1 file has deleted rows, 4.00 KiB are rewritten'],
  [
    { retry_s: 180 },
    'due: 4 files of one level are merged into one of the next level, 4.00 KiB; the last merge failed, the next try is in 3m00s',
  ],
  [
    { verdict: 'early', reason: 'rest' },
    'only on request: 4 files become one, 4.00 KiB, but it still receives writes (last write 12s ago, merge is due after 20m00s without writes)',
  ],
  [
    { verdict: 'early', reason: 'rest', idle_s: null },
    'only on request: 4 files become one, 4.00 KiB, but it still receives writes (the server has just started)',
  ],
  [{ verdict: 'single' }, 'not needed: one file'],
  [{ verdict: 'large' }, 'not possible: any two of its 4 files together are larger than a file may be'],
  [{ merging: true }, 'is being merged'],
] as const)('%o is explained', (facts, text) => {
  expect(explainBucket({ ...BUCKET, ...facts })).toBe(text)
})

test('files are counted by level', () => {
  expect(printLevels(BUCKET)).toBe('0×3 1×1')
})
