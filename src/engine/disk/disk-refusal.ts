/** Why a disk refuses a write. LevelDB passes on only the text of the operating system, and Node's errors have the same words. */

import { open } from 'node:fs/promises'

export type DiskRefusal = 'full' | 'no-inodes' | 'quota' | 'read-only' | 'failing'

export const REFUSAL_TEXTS = {
  full: 'the disk is full',
  'no-inodes': 'the file system has no inodes left for new files',
  quota: 'the disk quota is used up',
  'read-only': 'the file system is read-only',
  failing: 'the disk fails',
} as const satisfies Record<DiskRefusal, string>

const WORDS: readonly (readonly [RegExp, DiskRefusal])[] = [
  [/no space left on device/i, 'full'],
  // Node has no name for EDQUOT.
  [/quota exceeded|system error -122\b/i, 'quota'],
  [/read-only file system/i, 'read-only'],
  [/(input\/output|i\/o) error/i, 'failing'],
]

/**
 * Throws when the file system of this file has become read-only. LevelDB cannot open a store there, so call this before you close one
 * to open it again: an open store still answers reads.
 */
export async function checkNotReadOnly(file: string): Promise<void> {
  const handle = await open(file, 'r+').catch((error) => {
    if (refusalOf(error) === 'read-only') throw error
  })
  await handle?.close()
}

/** Null when no error in the chain of causes comes from the disk. */
export function refusalOf(error: unknown): DiskRefusal | null {
  if (!(error instanceof Error)) return null
  return refusalOf(error.cause) ?? WORDS.find(([words]) => words.test(error.message))?.[1] ?? null
}
