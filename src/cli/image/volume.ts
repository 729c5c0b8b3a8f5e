/** The image's volume: where it is, and who owns it. */

import { chownSync, existsSync, statSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { makeDirectorySync } from '../../engine/client.js'

export function findVolume(): { readonly volume: string; readonly dataDir: string } {
  const volume = resolve(process.env['HYPERBYTE_FROM_INFLUXDB'] || '/var/lib/influxdb')
  return { volume, dataDir: resolve(process.env['HYPERBYTE_DATA_DIR'] || join(volume, 'hyperbyte')) }
}

/** Null unless this process is root, and another user owns the volume. */
function otherOwner(): { readonly uid: number; readonly gid: number } | null {
  const { volume, dataDir } = findVolume()
  // The folders come first: an influxd that ran as root has left root's files in a directory of any owner.
  const place = [dataDir, join(volume, 'meta'), join(volume, 'influxd.bolt'), volume].find((path) => existsSync(path))
  if (place === undefined || process.getuid!() !== 0) return null
  const { uid, gid } = statSync(place)
  return uid === 0 ? null : { uid, gid }
}

export function becomeOwner(): void {
  const owner = otherOwner()
  if (owner === null) return
  // Further groups stay, because they may give access to a certificate.
  process.setgroups!(process.getgroups!().filter((group) => group !== 0))
  process.setgid!(owner.gid)
  process.setuid!(owner.uid)
  // The new user may not search root's home for a configuration.
  process.env['HOME'] = '/'
}

/** For a command that stays root, to read root's backups. The engine gives its files to the owner of the directory. */
export function makeDataDirectory(): void {
  const { dataDir } = findVolume()
  const owner = otherOwner()
  makeDirectorySync(dataDir, 0o700)
  if (owner !== null) chownSync(dataDir, owner.uid, owner.gid)
}
