/** Finds the files that `serve --from-influxdb` copies, from its directory and from InfluxDB's own settings. */

import { join, relative, resolve, sep } from 'node:path'
import type { InfluxFolders } from '../../config/influx-file.js'
import { findInfluxFiles } from '../../operations/influx-files/find-influx-files.js'
import type { InfluxFiles, InfluxPlace } from '../../operations/influx-files/influx-files.js'
import { layoutOf, recogniseInfluxFiles } from '../../operations/influx-files/recognise-influx-files.js'
import { namesIn, statOf } from '../../operations/influx-files/source-disk.js'
import { walkSource } from '../../operations/influx-files/walk-source.js'
import { isSwitched } from '../../operations/switch/switch-record.js'
import { liesIn } from '../backfill/open-source.js'
import { OperationError } from '../failure/operation-error.js'

export interface SwitchSource {
  readonly place: InfluxPlace
  /** Null for an empty volume. */
  readonly files: InfluxFiles | null
}

interface Directories {
  readonly influxDir: string
  readonly dataDir: string
}

const HINT =
  'name the directory with meta, data and wal, or an empty one. hyperbyte backfill run --source reads backups and tar files'

export async function findSource({ influxDir, dataDir }: Directories, folders: InfluxFolders): Promise<SwitchSource> {
  if (!statOf(influxDir)?.isDirectory()) {
    throw new OperationError(`--from-influxdb ${influxDir} is not a directory`, { exit: 'missing', hint: HINT })
  }
  const place = placeOf(influxDir, folders)
  // A volume may hold backups that only root can read. If InfluxDB's own folders are unreadable, `isEmpty` throws below.
  const isOther = liesIn(dataDir, influxDir) && recogniseInfluxFiles(place.path) === null
  const layout = isOther ? null : layoutOf(place.path)
  const parts = partsOf(influxDir, folders)
  if (layout?.kind === 'directory') parts[0] = layout.data
  if (liesIn(influxDir, dataDir) || parts.some((part) => liesIn(dataDir, part))) {
    throw new OperationError(`the data directory ${dataDir} overlaps InfluxDB's files, which are never written`, {
      exit: 'usage',
      hint: 'name a directory of its own with --data-dir',
    })
  }
  if (layout !== null && layout.kind !== 'backup') return { place, files: await findInfluxFiles(place) }
  // A volume may hold backups and scripts. In any other directory, such files suggest a wrong path, and so do shards in a subfolder.
  const stray = liesIn(dataDir, influxDir) ? findStrayShards(influxDir) : null
  const isNew = liesIn(dataDir, influxDir) ? stray === null : isEmpty(influxDir, dataDir)
  if (parts.every((folder) => isEmpty(folder, dataDir)) && isNew) return { place, files: null }
  throw new OperationError(`${place.path} is neither empty nor a data directory of InfluxDB`, {
    exit: 'missing',
    hint:
      stray === null
        ? HINT
        : `${stray} has shards. To start without them, move it out of the volume. Otherwise ${HINT}`,
  })
}

/** InfluxDB's folders for data, WAL and metadata. */
export function partsOf(influxDir: string, folders: InfluxFolders): string[] {
  return [
    resolve(folders['data.dir'] ?? join(influxDir, 'data')),
    resolve(folders['data.wal-dir'] ?? join(influxDir, 'wal')),
    resolve(folders['meta.dir'] ?? join(influxDir, 'meta')),
  ]
}

/** A folder of the volume with shards. Beside the data directory of an earlier switch, they were set aside on purpose. */
function findStrayShards(volume: string): string | null {
  const file = [...walkSource(volume)].find(({ kind }) => kind === 'tsm' || kind === 'wal')
  if (file === undefined || namesIn(volume).some((name) => isSwitched(join(volume, name)))) return null
  return join(volume, relative(volume, file.path).split(sep)[0])
}

function placeOf(influxDir: string, folders: InfluxFolders): InfluxPlace {
  const usual = join(influxDir, 'data')
  const data = resolve(folders['data.dir'] ?? usual)
  if (data !== usual && !liesIn(data, influxDir)) {
    throw new OperationError(`InfluxDB's settings put its data in ${data}, outside --from-influxdb ${influxDir}`, {
      exit: 'usage',
      hint:
        'name the directory that has it; in a container, set HYPERBYTE_FROM_INFLUXDB to that volume, and HYPERBYTE_DATA_DIR to a new folder in it. ' +
        'If the files have moved, set INFLUXDB_DATA_DIR, INFLUXDB_DATA_WAL_DIR and INFLUXDB_META_DIR',
    })
  }
  // influxd creates its WAL with the first shard. If shards lack their WAL or metadata, the listing reports that.
  const partOf = (name: string, path: string | undefined) => {
    if (!path || (data === usual && resolve(path) === join(influxDir, name))) return null
    return statOf(path) === null ? '/dev/null' : resolve(path)
  }
  const [walPath, metaPath] = [partOf('wal', folders['data.wal-dir']), partOf('meta', folders['meta.dir'])]
  return {
    path: data === usual ? influxDir : data,
    ...(walPath && { walPath }),
    ...(metaPath && { metaPath }),
  }
}

/** Empty folders, our own data, and hidden files such as `.gitkeep` do not count. */
function isEmpty(folder: string, dataDir: string): boolean {
  return namesIn(folder).every((name) => {
    const path = join(folder, name)
    return statOf(path)?.isDirectory() ? liesIn(path, dataDir) || isEmpty(path, dataDir) : name.startsWith('.')
  })
}
