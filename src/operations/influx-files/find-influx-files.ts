/** Finds what InfluxDB 1.x left in a directory. It reads `meta.db`, manifests and the first header of each archive, but no points. */

import { quoteForShell } from '../../client/text/quote-for-shell.js'
import { BackupError } from '../backup/backup-error.js'
import { listBackup } from './backup/list-backup.js'
import type { InfluxFiles, InfluxPlace } from './influx-files.js'
import { joinMeta } from './join-meta.js'
import { listDirectory } from './list-directory.js'
import { HINT_OF_VERSION_2, influxFilesAround, layoutOf } from './recognise-influx-files.js'
import { statOf } from './source-disk.js'

export async function findInfluxFiles(place: InfluxPlace): Promise<InfluxFiles> {
  const { path, walPath, metaPath, backup } = place
  checkExists('--source', path)
  checkExists('--source-wal', walPath)
  checkExists('--source-meta', metaPath)
  const layout = layoutOf(path)
  switch (layout?.kind) {
    case 'directory':
      if (backup !== undefined) throw needless('--source-backup', `${path} is a data directory`)
      return joinMeta('directory', listDirectory(place, layout))
    case 'backup':
      if (walPath !== undefined) throw needless('--source-wal', `${path} is a backup`)
      return joinMeta('backup', await listBackup(place, layout.folders))
    case '2.x':
      throw new BackupError('usage', `${path} holds files of InfluxDB 2.x, and only those of 1.x can be read`, {
        hint: HINT_OF_VERSION_2,
      })
    default: {
      const near = influxFilesAround(path)
      throw new BackupError('missing', `${path} is neither a data directory nor a backup of InfluxDB`, {
        hint:
          near === null
            ? 'name the directory that holds meta, data and wal, such as /var/lib/influxdb, or that of influxd backup'
            : `use --source ${quoteForShell(near.path)}`,
      })
    }
  }
}

function checkExists(flag: string, path: string | undefined): void {
  if (path === undefined || statOf(path) !== null) return
  throw new BackupError('missing', `${path} does not exist`, { hint: `check the path of ${flag}` })
}

function needless(flag: string, reason: string): BackupError {
  return new BackupError('usage', `${flag} does not apply, because ${reason}`, { hint: `leave out ${flag}` })
}
