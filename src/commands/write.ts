/** Sends line protocol to a server in batches. Ends with 3 when the server refused some lines. */

import { closeSync, openSync, writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { checkPrecision, refuseCoarseTimes } from '../cli/check-precision.ts'
import { exitCode } from '../cli/failure/exit-codes.ts'
import { fileFailure } from '../cli/failure/file-failure.ts'
import { OperationError } from '../cli/failure/operation-error.ts'
import { repairHint } from '../cli/failure/repair-hint.ts'
import { syntaxHint } from '../cli/failure/syntax-hint.ts'
import { databaseFlags } from '../cli/flags/connection-flags.ts'
import { parseErrorLimit } from '../cli/import/error-limit.ts'
import { targetFlags, withTarget } from '../cli/open-target.ts'
import { answerCheck } from '../cli/questions/with-answers.ts'
import { readFilePieces } from '../cli/read-input.ts'
import { encodeRaw } from '../client/codec/raw-text.ts'
import { LineSplitter } from '../client/codec/split-lines.ts'
import type { RejectedLine } from '../client/find-rejected.ts'
import type { Target } from '../client/target.ts'
import { counted } from '../client/text/format-number.ts'
import { BatchUploader, type WriteTotals } from '../client/write-batches.ts'
import { isDrainedBy, isPipe } from '../operations/transfer/open-input.ts'
import { checkOverwrites, OVERWRITE_HINT } from '../operations/transfer/overwritten-lines.ts'
import { readStart } from '../operations/transfer/read-head.ts'

export default class Write extends BaseCommand {
  static override summary = 'Write points in line protocol'
  static override description =
    `Takes the points from the argument, from files or, with "-", from stdin. Without any of these, reads stdin unless it is a terminal. Files that end in .gz are decompressed. If the timestamps look like seconds, the command asks for --precision.

EXIT CODES
  0 all written   1 more lines refused than --max-errors allows   2 times in seconds without --precision, or lines without times that overwrite each other
  3 some lines were refused   4 server unreachable   5 not allowed   6 no such database or file   9 the data directory is in use`
  static override seeAlso = ['import', 'query', 'help config']
  static override examples = [
    `<%= config.bin %> <%= command.id %> -d demo 'cpu,host=a usage=42.5'`,
    '<%= config.bin %> <%= command.id %> -d demo --precision s --file points.lp --errors-file refused.lp',
    '<%= config.bin %> <%= command.id %> --changes --state pos --host http://copy:8086 -',
    'zcat dump.gz | <%= config.bin %> <%= command.id %> -d demo -',
  ]
  static override args = {
    points: Args.string({ description: 'Line protocol, or "-" for stdin.' }),
  }
  static override flags = {
    ...targetFlags,
    ...databaseFlags,
    file: Flags.string({
      char: 'f',
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'FILE',
      summary: 'Read points from a file.',
    }),
    precision: Flags.option({ options: ['ns', 'u', 'ms', 's', 'm', 'h'] as const })({
      summary: 'Unit of the timestamps [default: ns].',
    }),
    batch: Flags.integer({ default: 5000, min: 1, max: 1_000_000, helpValue: 'N', summary: 'Lines per request.' }),
    gzip: Flags.boolean({ summary: 'Compress the requests.' }),
    rate: Flags.integer({ min: 1, helpValue: 'LINES', summary: 'Send at most this many lines per second.' }),
    'errors-file': Flags.string({
      helpValue: 'FILE',
      summary:
        'Write refused lines to this file, each after a comment with the reason. To find them, parts of a batch are sent twice. That is harmless for points with timestamps.',
    }),
    'max-errors': Flags.string({ helpValue: 'N|P%', summary: 'Stop when more lines than this have been refused.' }),
    changes: Flags.boolean({
      exclusive: ['database', 'rp', 'precision', 'rate', 'dry-run'],
      summary:
        'Apply the output of "hyperbyte changes": its databases, policies and deletes. Waits for a server that is down, and stops at a refused point unless --max-errors is set.',
    }),
    state: Flags.string({
      dependsOn: ['changes'],
      helpValue: 'FILE',
      summary: 'File in which to save the position of the last change that the server has acknowledged.',
    }),
    'dry-run': Flags.boolean({ summary: 'Read and count the lines, but send nothing.' }),
  }

  readonly #givenAdvice = new Set<string>()

  async run() {
    const { flags, args } = await this.parse(Write)
    const isStdinImplied = flags.file === undefined && args.points === undefined
    if (isStdinImplied && process.stdin.isTTY) throw nothingToWrite()
    const sources = [...(flags.file ?? []), ...(isStdinImplied || args.points === '-' ? ['-'] : [])]
    const inline = args.points === '-' ? undefined : args.points
    if (flags.database === undefined && !flags.changes) {
      throw new OperationError('no database named', { exit: 'usage', hint: 'add --database NAME' })
    }
    const command = { flags, args: process.argv.slice(2), answerable: { precision: Write.flags.precision } }
    const answered = await answerCheck(command, ({ precision, changes }) => {
      if (precision !== undefined || changes) return
      if (inline !== undefined) refuseCoarseTimes('the argument', inline)
      for (const source of sources) refuseCoarseTimes(source, source === '-' ? '' : readStart(source))
    })
    const { precision } = answered.flags
    const errorsFile = flags['errors-file'] === undefined ? null : new ErrorsFile(flags['errors-file'])
    const checkLimit = parseErrorLimit(flags['max-errors'])
    const startedMs = performance.now()
    try {
      return await withTarget(flags, async (target) => {
        const batching = {
          batchLineCount: flags.batch,
          onRefusal: (reason: string) => this.#reportRefusal(firstReasonOf(reason)),
          onRejected: errorsFile === null ? null : (rejected: RejectedLine) => errorsFile.add(rejected),
        }
        if (flags.changes) {
          const { writeChanges } = await import('../cli/changes/write-changes.ts')
          const totals = await writeChanges(inputsOf(inline, sources), flags.state ?? null, {
            target,
            isCompressed: flags.gzip,
            checkLimit: flags['max-errors'] === undefined ? null : checkLimit,
            warn: (text) => this.problem(text),
            ...batching,
          })
          if (totals.removalCount > 0) this.note(`applied ${counted(totals.removalCount, 'deletion')}`)
          return this.#report(totals, false, performance.now() - startedMs)
        }
        const writer = new BatchUploader({
          ...batching,
          onBatch: (lines) => refuseLosses(lines, precision === undefined),
          send: async (lines) => {
            if (flags.rate !== undefined) await sleepToRate(writer.totals.lineCount, flags.rate, startedMs)
            if (flags['dry-run']) return
            checkLimit(writer.totals.lineCount, writer.totals.rejectedCount)
            await sendLines(target, lines, { ...flags, precision: precision ?? 'ns' })
          },
        })
        try {
          await writeAll(writer, inline, sources)
          checkLimit(writer.totals.lineCount, writer.totals.rejectedCount)
        } catch (error) {
          const { lineCount, rejectedCount } = writer.totals
          if (lineCount > rejectedCount)
            this.problem(
              `stopped after ${counted(lineCount, 'line')}; writing them again changes nothing if they have timestamps`,
            )
          throw error
        }
        if (isStdinImplied && writer.totals.lineCount === 0) throw nothingToWrite()
        return this.#report(writer.totals, flags['dry-run'], performance.now() - startedMs)
      })
    } finally {
      errorsFile?.close()
    }
  }

  #reportRefusal(reason: string): void {
    this.problem(`refused: ${reason}`)
    this.#adviseOnce(repairHint(reason) ?? syntaxHint(reason))
  }

  /** A file often has the same mistake in every batch. */
  #adviseOnce(advice: string | null): void {
    if (advice === null || this.#givenAdvice.has(advice)) return
    this.#givenAdvice.add(advice)
    this.problem(`  hint: ${advice}`)
  }

  #report(totals: WriteTotals, isDryRun: boolean, elapsedMs: number) {
    const { lineCount, rejectedCount, batchCount } = totals
    const seconds = elapsedMs / 1000
    const verb = isDryRun ? 'would write' : 'wrote'
    const refused = rejectedCount === 0 ? '' : `, ${rejectedCount} refused`
    this.note(
      `${verb} ${counted(lineCount - rejectedCount, 'line')} in ${counted(batchCount, 'request')} and ${seconds.toFixed(1)} s${refused}`,
    )
    if (rejectedCount > 0) process.exitCode = exitCode('partial')
    return {
      schema: 'hyperbyte.write/1',
      written: lineCount - rejectedCount,
      rejected: rejectedCount,
      requests: batchCount,
      elapsed_s: Number(seconds.toFixed(3)),
    }
  }
}

/** The server would accept these lines, but store them in 1970, or keep only the last one. */
function refuseLosses(lines: readonly string[], isPrecisionImplied: boolean): void {
  const loss = checkOverwrites(lines)
  if (loss !== null) throw new OperationError(loss, { exit: 'usage', hint: OVERWRITE_HINT })
  const doubt = isPrecisionImplied ? checkPrecision(lines[0], '--precision') : null
  if (doubt !== null)
    throw new OperationError(doubt, { exit: 'usage', hint: 'if the points really are from 1970, add --precision ns' })
}

function nothingToWrite(): OperationError {
  return new OperationError('there is nothing to write', {
    exit: 'usage',
    hint: "for example hyperbyte write -d demo 'cpu,host=a usage=42.5'; --file FILE reads a file, - reads stdin",
  })
}

/** The reason follows the quoted line, which may contain newlines. */
function firstReasonOf(refusal: string): string {
  return refusal.replace(/(?<=unable to parse ').*?(?=': )/s, (line) => line.split('\n')[0]).split('\n')[0]
}

function inputsOf(inline: string | undefined, sources: readonly string[]): (AsyncIterable<string> | string[])[] {
  return [...(inline === undefined ? [] : [[inline]]), ...sources.map(readFilePieces)]
}

async function writeAll(writer: BatchUploader, inline: string | undefined, sources: readonly string[]): Promise<void> {
  const isLive = sources.some(isPipe)
  for (const pieces of inputsOf(inline, sources)) await writeText(writer, pieces, isLive)
  await writer.flush()
}

async function writeText(
  writer: BatchUploader,
  pieces: AsyncIterable<string> | Iterable<string>,
  isLive: boolean,
): Promise<void> {
  const splitter = new LineSplitter()
  for await (const piece of pieces) {
    await writer.add(splitter.push(piece))
    if (isLive && isDrainedBy(piece)) await writer.flush()
  }
  await writer.add(splitter.finish())
}

interface SendOptions {
  readonly database?: string
  readonly rp?: string
  readonly precision: string
  readonly gzip: boolean
}

async function sendLines(target: Target, lines: readonly string[], { database, rp, precision, gzip }: SendOptions) {
  await target.write({
    database: database ?? '',
    retentionPolicy: rp ?? '',
    precision,
    body: encodeRaw(lines.join('\n') + '\n'),
    isCompressed: gzip,
  })
}

/** Waits until `lineCount` lines may have been sent. */
async function sleepToRate(lineCount: number, linesPerSecond: number, startedMs: number): Promise<void> {
  const dueMs = startedMs + (lineCount / linesPerSecond) * 1000
  const waitMs = dueMs - performance.now()
  if (waitMs > 0) await sleep(waitMs)
}

/** The file for refused lines. It is opened before the first line is sent, so a wrong path stops the command in time. */
class ErrorsFile {
  readonly #handle: number
  readonly #path: string

  constructor(path: string) {
    this.#path = path
    try {
      this.#handle = openSync(path, 'w')
    } catch (cause) {
      throw fileFailure('write', path, cause)
    }
  }

  add({ line, reason }: RejectedLine): void {
    try {
      writeFileSync(this.#handle, encodeRaw(`# ${reason.replaceAll('\n', ' ')}\n${line}\n`))
    } catch (cause) {
      throw fileFailure('write', this.#path, cause)
    }
  }

  close(): void {
    closeSync(this.#handle)
  }
}
