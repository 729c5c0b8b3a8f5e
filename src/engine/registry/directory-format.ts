/**
 * The format of a data directory says what a program must know to read it correctly. A directory has the lowest format that can
 * express its features, so that older programs open it as long as they can.
 *
 *   1   no feature
 *   2   only `stamps`
 *   3   the key `features` lists them
 */

import { HyperbyteError } from '../domain/errors.js'

const FEATURES = [
  /** Rows have stamps: in a cluster, and in what was restored from one. Without them a program would show older values. */
  'stamps',
  /** The rows are in ClickHouse. */
  'clickhouse',
  /** Some files are in a bucket. A program that does not know this would take them for lost. */
  'cold',
  /** There are materialized views. A program that does not know them would let them go stale, and its DELETE would erase them. */
  'views',
  /** There are rollups. A program that does not know them would compute no sums, and leave their times out of its answers. */
  'rollups',
  /** Rollups store areas and times. A program that does not know them would leave them stale in a repair. */
  'timed-buckets',
  /** A repair is running. A program that does not know it would show a slice that is half rewritten. */
  'repairs',
  /** A listed repair has journals. A program that does not know them would never drop them. */
  'journals',
  /** The layout is `shared`. A program that does not know shared files would leave their rows out of its answers. */
  'shared-layout',
  /** The layout is `per-measurement`, but shared files or their folders may be left. */
  'shared-files',
  /** The WAL is in segment files. A program that does not know them would begin an empty WAL. Backups do not have this feature. */
  'segments',
  /** Some entries refer to a dictionary. A program that does not know this would find no columns in their files. Backups do not have this feature. */
  'field-names',
  /** There are tasks. A program that does not know them would not run them, and their raw points would expire. */
  'tasks',
  /** There are tokens. A program that does not know them would respond with 401, and collectors would discard their points. */
  'tokens',
  /** There are aliases of buckets, or scopes for all databases. A program that does not know them would refuse their writes. */
  'influxdb-2',
  /** The server stands in for version 2, or has tokens or Telegraf configurations of that version. A program that does not know this would not ask for a login, or give a token other rights. */
  'version-2',
  /** Parts of the metadata have their own keys. A program that does not know them would miss recent changes. Backups do not have this feature. */
  'metadata-parts',
] as const

export type Feature = (typeof FEATURES)[number]

export const FORMAT_WITH_FEATURES = '3'

export function formatOf(features: readonly Feature[]): string {
  if (features.length === 0) return '1'
  return features.every((feature) => feature === 'stamps') ? '2' : FORMAT_WITH_FEATURES
}

/** Takes the values of the keys `format` and `features`. Throws `unsupported`. */
export function parseFeatures(directory: string, format: string | null, list: string | null): readonly Feature[] {
  if (format === '1') return []
  if (format === '2') return ['stamps']
  if (format !== FORMAT_WITH_FEATURES || list === null) {
    const text = `${directory} has format ${format}; this program reads formats up to ${FORMAT_WITH_FEATURES}`
    throw new HyperbyteError('unsupported', text)
  }
  const names = list.split(',')
  const unknown = names.find((name) => !FEATURES.includes(name as Feature))
  if (unknown === undefined) return names as Feature[]
  throw new HyperbyteError('unsupported', `${directory} uses the feature "${unknown}", which needs a newer program`)
}
