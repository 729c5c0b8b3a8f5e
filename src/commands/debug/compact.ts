/** Shows which files would be merged, and merges them with --yes. */

import { Flags, type Interfaces } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { yesFlag } from '../../cli/confirm-destruction.ts'
import { type DebugSource, withDebugSource } from '../../cli/debug/debug-source.ts'
import { explainBucket, printLevels } from '../../cli/debug/explain-bucket.ts'
import { type FollowMergesOptions, followJob, followRunning } from '../../cli/debug/follow-merges.ts'
import { tableFlags, tableParams } from '../../cli/debug/table-flags.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { timeRangeFlags, timeRangeParams } from '../../cli/debug/time-range-flags.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { log } from '../../cli/log/command-log.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { type ListOptions, listFlags } from '../../cli/output/list-table.ts'
import { formatBytes, formatSeconds } from '../../cli/progress/format-quantity.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'
import type {
  DebugBucket,
  DebugDoneMerge,
  DebugMerge,
  DebugMergeJob,
  DebugParams,
  DebugTable,
} from '../../client/documents/debug-documents.ts'
import { counted } from '../../client/text/format-number.ts'

const REASON = {
  level: 'several files of one level',
  rest: 'several files that fit into one',
  hidden: 'deleted rows are still in it',
  old: 'it has no pages and checksums',
} as const satisfies Record<DebugMerge['reason'], string>

export default class DebugCompact extends BaseCommand {
  static override summary = 'Show which files would be compacted, and compact them with --yes'
  static override description =
    `A compaction merges several Parquet files of one measurement and shard group into one. The table (shared) stands for the files that small measurements share. The column BUCKET shows the start of the shard group.

The command shows the next merge of each shard group that needs one. With --yes it first writes rows in memory to files, which frees the disk space of the WAL, and then merges until no chosen shard group needs it. --since and --until choose a shard group when a file to be merged has rows in that time.

A server merges in the background, as a job that \`hyperbyte top --view jobs\` shows. With --wait and --yes, the command waits for that job. With --wait alone, it waits for the merges that are already running. Ctrl-C then cancels the job after its running merges. With --data-dir the command always waits.

--explain lists every shard group and the reason why its files are merged or not. While a shard group receives writes, a server merges four neighbouring files of one level. Later it merges everything that fits into one file. Files of millions of rows that follow each other in time stay separate, because that makes queries faster.

--rewrite-old also rewrites the files of versions up to 0.5.0, so that a short query reads only some of their pages. It skips cold files and files of up to 64 KiB. The next backup copies the rewritten files again. In a cluster, run it on each node.

EXIT CODES
  0 done, or started without --wait   3 some merges failed   4 server unreachable   5 not an admin
  6 no such database, or with --rewrite-old no files of the measurement
  9 the data directory is in use   11 disk full   130 stopped by Ctrl-C: finished merges stay`
  static override seeAlso = ['debug manifest', 'debug verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --database telegraf',
    '<%= config.bin %> <%= command.id %> --database telegraf --explain',
    '<%= config.bin %> <%= command.id %> --database telegraf --measurement cpu --until -7d --yes --wait --jobs 2',
    '<%= config.bin %> <%= command.id %> --wait',
    '<%= config.bin %> <%= command.id %> --rewrite-old --yes --wait',
  ]
  static override flags = {
    ...targetFlags,
    ...tableFlags,
    ...timeRangeFlags,
    ...yesFlag,
    jobs: Flags.integer({
      default: 1,
      min: 1,
      max: 64,
      helpValue: 'N',
      summary:
        'Merge this many shard groups at the same time; a server allows one for each core and each 512m of memory.limit, at most 4.',
    }),
    wait: Flags.boolean({
      summary: 'Wait until the new merges are done. Without --yes, wait for those that are already running.',
    }),
    'rewrite-old': Flags.boolean({
      summary: 'Also rewrite files that have no pages and checksums; they grow a little.',
      exclusive: ['explain'],
    }),
    explain: Flags.boolean({ summary: 'List every shard group and why its files are merged or not.' }),
    ...listFlags,
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(DebugCompact)
    return await withDebugSource(flags, async (source) => {
      const params = { ...tableParams(flags), ...timeRangeParams(flags) }
      const buckets = flags.explain ? (await source.ask('buckets', params)).buckets : null
      const order = flags['rewrite-old'] ? { rewrite_old: 'true', ...params } : params
      const { merges, running, jobs_max: jobsMax } = await source.ask('merges', order)
      if (flags['rewrite-old']) {
        if (merges.length === 0) await requireMeasurement(source, flags)
        this.note('--rewrite-old skips cold files and files of up to 64 KiB')
      }
      if (buckets !== null) this.log(renderBuckets(buckets, flags))
      else
        this.log(
          merges.length > 0 ? renderMerges(merges, flags) : `nothing ${running.length > 0 ? 'else ' : ''}to merge`,
        )
      for (const merge of running) this.log(`merging now ${placeOf(merge)}: ${counted(merge.files.length, 'file')}`)
      if (flags.jobs > jobsMax) this.note(`${source.name} allows only ${counted(jobsMax, 'merge')} at a time`)
      const job = flags.yes ? await this.#mergeAll(source, order, merges, flags) : null
      if (!flags.yes && flags.wait) await this.#waitForRunning(source, params, flags)
      if (!flags.yes && !flags.wait && merges.length > 0) log.warn('nothing was changed; add --yes to merge')
      return { schema: 'hyperbyte.debug.compact/1', merges, running, jobs_max: jobsMax, buckets, job }
    })
  }

  async #mergeAll(
    source: DebugSource,
    params: DebugParams,
    merges: readonly DebugMerge[],
    flags: CompactFlags,
  ): Promise<DebugMergeJob> {
    const { job } = await source.ask('compact', { ...params, jobs: String(flags.jobs) })
    if (source.kind === 'server' && !flags.wait) {
      this.log(
        `merging ${merges.length === 1 ? '1 shard group' : `${merges.length} shard groups`} as job ${job.id}, ${job.jobs} at a time`,
      )
      this.note('`hyperbyte top --view jobs` shows its progress, `hyperbyte debug compact --wait` waits for it')
      return job
    }
    const totalBytes = merges.reduce((sum, { bytes }) => sum + bytes, 0)
    const ended = await this.#follow(source, flags, (options) => followJob(job, totalBytes, options))
    const { merge_count: count, read_bytes: read, written_bytes: written } = ended
    const sign = ended.failures.length === 0 ? '✓' : '✗'
    this.log(
      `${sign} ${count === 1 ? '1 merge' : `${count} merges`}, ${formatBytes(read)} read, ${formatBytes(written)} written`,
    )
    this.#tellFailures([ended])
    return ended
  }

  async #waitForRunning(source: DebugSource, params: DebugParams, flags: CompactFlags): Promise<void> {
    const jobs = await this.#follow(source, flags, (options) => followRunning(params, options))
    this.log('✓ the running merges are done')
    this.#tellFailures(jobs)
  }

  #tellFailures(jobs: readonly DebugMergeJob[]): void {
    for (const { code, error, ...place } of jobs.flatMap(({ failures }) => failures)) {
      const { database, retention_policy, measurement, bucket } = place
      const where = database === null ? '' : `${database}.${retention_policy}.${measurement} ${bucket?.slice(0, 16)}: `
      this.log(`✗ ${where}${error}`)
      process.exitCode = exitCode(code === 'no-space' ? 'no-space' : 'partial')
    }
  }

  async #follow<T>(
    source: DebugSource,
    flags: CompactFlags,
    follow: (options: FollowMergesOptions) => Promise<T>,
  ): Promise<T> {
    using progress = ProgressReporter.fromFlags(flags)
    const onMerge = (merge: DebugDoneMerge): void => this.log(renderDone(merge))
    return await runInterruptible(
      () => (flags.yes ? 'the same command merges the rest' : null),
      (signal) => follow({ source, progress, signal, onMerge }),
    )
  }
}

type CompactFlags = Interfaces.InferredFlags<typeof DebugCompact.flags & typeof DebugCompact.baseFlags>

async function requireMeasurement(source: DebugSource, flags: CompactFlags): Promise<void> {
  if (flags.measurement === undefined || (await source.ask('buckets', tableParams(flags))).buckets.length > 0) return
  throw new OperationError(`found no files of the measurement ${flags.measurement}`, {
    exit: 'missing',
    hint: 'check the name with SHOW MEASUREMENTS',
  })
}

function renderMerges(merges: readonly DebugMerge[], options: ListOptions): string {
  const rows = merges.map((merge) => [
    tableOf(merge),
    merge.bucket.slice(0, 16),
    String(merge.files.length),
    String(merge.rows),
    formatBytes(merge.bytes),
    REASON[merge.reason],
  ])
  return textColumns(['TABLE', 'BUCKET', '#FILES', '#ROWS', '#READ', '~WHY'], rows, options)
}

function renderBuckets(buckets: readonly DebugBucket[], options: ListOptions): string {
  const rows = buckets.map((bucket) => [
    tableOf(bucket),
    bucket.bucket.slice(0, 16),
    String(bucket.files),
    printLevels(bucket),
    formatBytes(bucket.bytes),
    explainBucket(bucket),
  ])
  return textColumns(['TABLE', 'BUCKET', '#FILES', 'LEVEL×FILES', '#SIZE', '~WHY'], rows, options)
}

function renderDone(merge: DebugDoneMerge): string {
  const { files, bytes, written_bytes: written, elapsed_s: seconds } = merge
  const sizes = `${formatBytes(bytes)} → ${formatBytes(written)}`
  return `merged ${placeOf(merge)}: ${counted(files.length, 'file')}, ${sizes}, ${formatSeconds(seconds)}`
}

function placeOf(merge: DebugMerge): string {
  return `${tableOf(merge)} ${merge.bucket.slice(0, 16)}`
}

function tableOf({ database, retention_policy, measurement }: DebugTable): string {
  return `${database}.${retention_policy}.${measurement}`
}
