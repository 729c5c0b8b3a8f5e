/** Checks that a restore may put a database into a directory, and says what it would replace there. */

import { existsSync } from 'node:fs'
import { readdir } from 'node:fs/promises'
import { shell } from '../../engine/client.ts'
import {
  type DirectoryContent,
  HyperbyteError,
  inspectDataDirectory,
  inspectWal,
  peekDataDirectory,
  RESTORE_STAGE,
  raftDirectoryOf,
  unfinishedSwitch,
} from '../../engine/index.ts'
import { BackupError } from '../backup/backup-error.ts'
import { guardReplace } from './guard-replace.ts'
import type { RestorePlan, RestorePlanOptions } from './plan-restore.ts'

/**
 * Returns null when the directory is empty. Otherwise returns the databases that go with the old one and do not come back. Throws
 * `conflict`, or `locked` when a server has the directory open.
 */
export async function checkDirectory(
  into: string,
  plan: RestorePlan,
  options: RestorePlanOptions & { readonly ifExists: 'fail' | 'replace' },
): Promise<string[] | null> {
  const names = (await readdir(into).catch(() => [] as string[])).filter(
    (name) => name !== RESTORE_STAGE && name !== 'lost+found' && !name.startsWith('replaced-'),
  )
  if (names.length === 0) return null
  // The copy would later resume over the restored data.
  const unfinished = unfinishedSwitch(into)
  if (unfinished !== null) throw new HyperbyteError('conflict', unfinished)
  const content = await inspectDataDirectory(into)
  if (content === null) {
    throw new BackupError('conflict', `${into} is not empty: it contains ${names[0]}`, {
      hint: 'name an empty directory with --into',
    })
  }
  // The other nodes would have more of its log than the node itself.
  if (existsSync(raftDirectoryOf(into))) {
    throw new BackupError('conflict', `${into} belongs to a node of a cluster`, {
      hint: 'restore into the running cluster with --host, or into another directory',
    })
  }
  if (options.ifExists === 'replace') {
    const removed = checkRemoved(into, content, plan, options)
    const databases = content === 'damaged' ? [] : content.map(({ database }) => database)
    const open = content === 'damaged' ? null : () => peekDataDirectory(into)
    await guardReplace(plan, options, { name: into, databases, open })
    return removed
  }
  const hint = 'restore into another directory, or replace this one with --if-exists replace'
  if (content === 'damaged') throw new BackupError('conflict', `${into} contains a damaged database`, { hint })
  const inWal = new Set<string>()
  await inspectWal(into, ({ kind, database, isFlushed }) => {
    if (kind === 'points' && !isFlushed) inWal.add(database)
  })
  const lines = content.map(
    ({ database, rowCount }) =>
      `${database} ${rowCount} rows${inWal.has(database) ? ' in files and more in the WAL' : ''}`,
  )
  throw new BackupError('conflict', `${into} holds a database: ${lines.join(', ') || 'empty'}`, { hint })
}

/** Throws `conflict` when only some of a server's databases are restored: a user who names one does not mean to remove the others. */
function checkRemoved(
  into: string,
  content: readonly DirectoryContent[] | 'damaged',
  { manifest: { id, selection: setSelection }, databases }: RestorePlan,
  { selection, renames }: RestorePlanOptions,
): string[] {
  const isWhole = selection === null && setSelection === null
  if (content === 'damaged') {
    if (isWhole) return []
    throw new BackupError('conflict', `${into} contains a damaged database, and only a part would be restored`, {
      hint: 'restore a whole backup, or restore into another directory',
    })
  }
  const restored = databases.map(({ name }) => renames.database ?? name)
  const removed = content.map(({ database }) => database).filter((name) => !restored.includes(name))
  if (isWhole || removed.length === 0) return removed
  const what = `--into replaces the whole directory: ${into} also contains ${removed.join(', ')}`
  throw new BackupError('conflict', `${what}, which this restore of ${id} would remove`, {
    hint: `${shell`--data-dir ${into}`} instead of --into replaces only ${restored.join(', ')}; so does --host with a running server`,
  })
}
