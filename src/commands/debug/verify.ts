/** Reads every Parquet file and reports those that have changed since they were written. */

import { Flags, type Interfaces } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { type DebugSource, withDebugSource } from '../../cli/debug/debug-source.ts'
import { tableFlags, tableParams } from '../../cli/debug/table-flags.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { parseShareFlag, parseSizeFlag } from '../../cli/flags/parse-flags.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import { ProgressReporter, progressFlags } from '../../cli/progress/progress-reporter.ts'
import { runInterruptible } from '../../cli/run-interruptible.ts'
import type { DebugFile } from '../../client/documents/debug-documents.ts'
import { counted } from '../../client/text/format-number.ts'
import { RateLimiter } from '../../operations/rate-limiter.ts'

export default class DebugVerify extends BaseCommand {
  static override summary = 'Read every Parquet file and check its hash and the order and number of its rows'
  static override description =
    `A running server reads its own files, one at a time. It reads cold files only with --cold, because it has to download them.

EXIT CODES
  0 all files are good   4 server unreachable   5 not an admin   6 no such database
  8 some files are damaged: they are listed   9 the data directory is in use   130 stopped by Ctrl-C`
  static override seeAlso = ['debug damage', 'debug wal', 'backup verify']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --rate 50MiB',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --sample 10%',
  ]
  static override flags = {
    ...targetFlags,
    ...tableFlags,
    sample: Flags.custom<number>({ parse: parseShareFlag })({
      default: 1,
      defaultHelp: async () => '100%',
      helpValue: 'P%',
      summary: 'Read this fraction of the files, chosen evenly: 10% or 1/10.',
    }),
    cold: Flags.custom<number>({ parse: parseShareFlag })({
      helpValue: 'P%',
      summary: 'Also download and read this fraction of the cold files: 10% or 1/10.',
    }),
    rate: Flags.custom<number>({ parse: parseSizeFlag })({
      helpValue: 'SIZE',
      summary: 'Read at most this many bytes per second.',
    }),
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(DebugVerify)
    return await withDebugSource(flags, async (source) => {
      const { files: all } = await source.ask('manifest', tableParams(flags))
      const [local, cold] = [all.filter((file) => !file.cold), all.filter((file) => file.cold)]
      const chosen = [...sample(local, flags.sample), ...sample(cold, flags.cold ?? 0)]
      if (cold.length > 0 && flags.cold === undefined)
        this.note(`${counted(cold.length, 'cold file is', 'cold files are')} skipped; --cold reads them`)
      const { faults, goneCount } = await this.#readAll(source, chosen, flags)
      const bytes = chosen.reduce((sum, file) => sum + file.bytes, 0)
      const sign = faults.length === 0 ? '✓' : '✗'
      const gone = goneCount === 0 ? '' : `, ${goneCount} merged or expired meanwhile`
      this.log(
        `${sign} ${chosen.length} of ${all.length} files read, ${formatBytes(bytes)}, ${faults.length} bad${gone}`,
      )
      if (faults.length > 0) process.exitCode = exitCode('mismatch')
      return {
        schema: 'hyperbyte.debug.verify/1',
        files: all.length,
        read: chosen.length - goneCount,
        gone: goneCount,
        bytes: String(bytes),
        faults,
      }
    })
  }

  async #readAll(source: DebugSource, files: readonly DebugFile[], flags: VerifyFlags) {
    const limiter = flags.rate === undefined ? null : new RateLimiter(flags.rate)
    const progress = ProgressReporter.fromFlags(flags)
    const total = files.reduce((sum, { bytes }) => sum + bytes, 0)
    const faults: { file: string; fault: string }[] = []
    let goneCount = 0
    let done = 0
    try {
      await runInterruptible(
        () => null,
        async (signal) => {
          for (const { id, path, bytes } of files) {
            await limiter?.take(bytes, signal)
            signal.throwIfAborted()
            const { fault, gone } = await source.ask('verify', { id: String(id) })
            done += bytes
            progress.update({ phase: 'verify', unit: 'bytes', done, total, details: [] })
            if (gone) goneCount++
            if (fault === null) continue
            faults.push({ file: path, fault })
            this.log(`✗ ${fault}`)
          }
        },
      )
    } finally {
      progress.finish({ bad: faults.length })
    }
    return { faults, goneCount }
  }
}

type VerifyFlags = Interfaces.InferredFlags<typeof DebugVerify.flags & typeof DebugVerify.baseFlags>

function sample(files: readonly DebugFile[], share: number): DebugFile[] {
  return files.filter((_, index) => Math.ceil((index + 1) * share) > Math.ceil(index * share))
}
