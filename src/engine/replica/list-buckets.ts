/** Lists what this node has of some buckets, for another node. The buckets of a shard group that have shared files become one. */

import { bySequence } from '../compaction/plan-compaction.js'
import { type Bucket, bucketKey } from '../domain/bucket.js'
import { groupBy } from '../domain/collections/group-by.js'
import { HyperbyteError } from '../domain/errors.js'
import { sharedTableOf, type TableName } from '../domain/table-name.js'
import { ALL_TIME } from '../domain/time-range.js'
import { entriesOf } from '../metadata/field-types.js'
import { isShared } from '../registry/file-entry.js'
import { findMember, packMembers } from '../registry/file-members.js'
import type { EngineState } from '../state/engine-state.js'
import type { BucketFiles } from './replica.js'

/** `wanted`: null = all. Throws `corrupt` when one of their files is damaged. */
export function listBuckets(state: EngineState, wanted: readonly Bucket[] | null): BucketFiles[] {
  const byGroup = groupBy(wanted ?? allBuckets(state), ({ table, bucketStartNs }) =>
    bucketKey({ table: sharedTableOf(table), bucketStartNs }),
  )
  return [...byGroup.values()].flatMap((buckets) => {
    const listed = [...new Map(buckets.map((bucket) => [bucket.table.measurement, bucket])).values()].map((bucket) =>
      listOne(state, bucket),
    )
    const sharing = listed.filter(({ files }) => files.some(isShared))
    const alone = listed.filter(({ files }) => !files.some(isShared))
    return sharing.length === 0 ? alone : [...alone, joinBuckets(sharing)]
  })
}

export function tablesOfBucket({ table, measurements }: BucketFiles): TableName[] {
  return measurements?.map((measurement) => ({ ...table, measurement })) ?? [table]
}

/** Those with field types or files. Most come twice. */
function* allBuckets({ runtimes, storage }: EngineState): Generator<Bucket> {
  for (const { name: database, fieldTypes } of runtimes.values()) {
    for (const { retentionPolicy, measurement, startNs } of fieldTypes.scopes()) {
      yield { table: { database, retentionPolicy, measurement }, bucketStartNs: startNs }
    }
  }
  for (const table of storage.tables()) {
    if (table.name.measurement === '') continue
    for (const { bucketStartNs } of table.filesIn(ALL_TIME)) yield { table: table.name, bucketStartNs }
  }
}

function listOne({ storage, runtimes, fileDamages }: EngineState, { table, bucketStartNs }: Bucket): BucketFiles {
  const files = storage.filesOf({ table, bucketStartNs })
  const faulty = files.find(fileDamages.isFaulty)
  if (faulty !== undefined) throw new HyperbyteError('corrupt', `${faulty.path} is damaged there, too`)
  const hidden = (storage.table(table)?.tombstones ?? []).flatMap(({ range, seriesIds, fileIds }) => {
    const touched = files.filter(({ id }) => fileIds.has(id)).map(({ id }) => id)
    return touched.length === 0 ? [] : { range, seriesIds: seriesIds && [...seriesIds], fileIds: touched }
  })
  const types = runtimes.get(table.database)?.fieldTypes.typesOf({ startNs: bucketStartNs, ...table })
  return { table, bucketStartNs, files, hidden, types: types ? entriesOf(types) : [] }
}

/** The entry of a shared file keeps only the members that these buckets have. */
function joinBuckets(buckets: readonly BucketFiles[]): BucketFiles {
  const [{ table, bucketStartNs }] = buckets
  const uses = buckets.flatMap((bucket) =>
    bucket.files.map((file) => ({ file, measurement: bucket.table.measurement })),
  )
  const files = Array.from(
    groupBy(uses, ({ file }) => file),
    ([file, used]) => {
      const { members } = file
      return members === undefined
        ? file
        : { ...file, members: packMembers(used.map(({ measurement }) => findMember(members, measurement))) }
    },
  )
  return {
    table: sharedTableOf(table),
    bucketStartNs,
    measurements: buckets.map((bucket) => bucket.table.measurement),
    files: files.sort(bySequence),
    hidden: buckets.flatMap((bucket) =>
      bucket.hidden.map((each) => ({ measurement: bucket.table.measurement, ...each })),
    ),
    types: buckets.flatMap(({ types }) => types),
  }
}
