/**
 * Imports line protocol into a target, with or without the directives of `influx_inspect export`. Bodies of whole lines
 * are written one after the other, because of two values for one point the later one wins. The next body is read while
 * one is stored.
 */

import { ClientError } from '../../client/client-error.ts'
import { decodeRaw, encodeRaw } from '../../client/codec/raw-text.ts'
import { splitByNames } from '../../client/codec/split-by-names.ts'
import { splitLines } from '../../client/codec/split-lines.ts'
import { ENDLESS, ensureDatabase, ensurePolicy, ignoreConflict, USUAL_POLICY } from '../../client/ensure-policy.ts'
import { isRefusal, recoverLines } from '../../client/find-rejected.ts'
import { runStatement } from '../../client/run-statement.ts'
import type { Target } from '../../client/target.ts'
import { toDuration } from '../../client/text/parse-duration.ts'
import { quoteName } from '../../engine/client.ts'
import type { RateLimiter } from '../rate-limiter.ts'
import type { RejectedLines } from '../rejected-lines.ts'
import { isRefused, retryBusy } from '../retry.ts'
import { type ExportContext, type ExportPart, ExportSections } from './export-sections.ts'
import { areAllTimed, countLines, LineCutter, withoutCarriageReturns } from './line-cutter.ts'
import { isDrainedBy } from './open-input.ts'
import { checkOverwrites, OVERWRITE_HINT } from './overwritten-lines.ts'
import { parsePolicySettings } from './policy-settings.ts'

export interface ImportLinesOptions {
  readonly pieces: AsyncIterable<Buffer>
  readonly isPipe?: boolean
  /** Called before anything is written. */
  readonly onFirstBody?: (body: Buffer) => void
  /** null = only read and count. */
  readonly target: Target | null
  readonly start: ImportPosition
  readonly precision: string
  readonly isCompressed: boolean
  readonly bodyBytes: number
  /** Limits the lines per second. */
  readonly limiter: RateLimiter | null
  /** Run the statements of DDL sections, and create the databases and policies that directives name. */
  readonly areStatementsRun: boolean
  /** As in `influx -import`, a failed statement is only reported. */
  readonly areFailedStatementsSkipped?: boolean | undefined
  /** All points go to this database, whatever directives say; null = directives decide. */
  readonly databaseOverride: string | null
  readonly rejected: RejectedLines
  readonly warn: (text: string) => void
  readonly signal: AbortSignal
  /** Called when everything before `position` is stored. */
  readonly onStored: (position: ImportPosition, tally: ImportTally) => void
}

/** A position in the unpacked bytes, and the state of the directives there. */
export interface ImportPosition extends ExportContext {
  readonly byteCount: number
}

export interface ImportTally {
  readonly lineCount: number
  /** Statements of DDL sections. */
  readonly statementCount: number
  readonly byteCount: number
}

interface Making {
  readonly target: Target
  /** Places that are known to exist; this one is added. */
  readonly made: Set<string>
  readonly warn: (text: string) => void
}

/** Throws the target's errors and the signal's reason. */
export async function importLines(options: ImportLinesOptions): Promise<ImportTally> {
  const { start, signal, onStored } = options
  const sections = new ExportSections(start)
  const places: Places = { made: new Set(), named: new Set() }
  let byteCount = start.byteCount
  let lineCount = 0
  let statementCount = 0
  let storing: Promise<void> = Promise.resolve()
  // A failure to store a body is thrown when the next body waits for it.
  const settle = async () => await storing
  for await (const body of cutBodies(skipBytes(options.pieces, start.byteCount), options)) {
    await settle()
    signal.throwIfAborted()
    if (byteCount === 0) {
      refuseReturns(body)
      options.onFirstBody?.(body)
    }
    const parts = [...sections.split(withoutCarriageReturns(body))]
    const lines = parts.reduce((sum, part) => sum + (part.kind === 'points' ? countLines(part.body) : 0), 0)
    await options.limiter?.take(lines, signal)
    const position = { ...sections.context, byteCount: byteCount + body.length }
    byteCount = position.byteCount
    lineCount += lines
    statementCount += parts.filter(({ kind }) => kind === 'statement').length
    const tally = { lineCount, statementCount, byteCount: byteCount - start.byteCount }
    storing = storeParts(parts, places, options).then(() => onStored(position, tally))
    storing.catch(() => {})
  }
  await settle()
  return { lineCount, statementCount, byteCount: byteCount - start.byteCount }
}

/** With the line ends of old Macs, a comment at the start would make the whole file a comment. */
function refuseReturns(body: Buffer): void {
  if (!/^#[^\r\n]*\r+[^\r\n]/.test(body.toString('latin1', 0, 4096))) return
  throw new ClientError('rejected', 'the lines of the file end with a carriage return alone', {
    hint: String.raw`convert them with tr '\r' '\n'`,
  })
}

async function* cutBodies(
  pieces: AsyncIterable<Buffer>,
  { bodyBytes, isPipe = false }: ImportLinesOptions,
): AsyncGenerator<Buffer> {
  const cutter = new LineCutter(bodyBytes)
  for await (const piece of pieces) {
    const body = cutter.push(piece, isPipe && isDrainedBy(piece))
    if (body !== null) yield body
  }
  const rest = cutter.finish()
  if (rest.length > 0) yield rest
}

async function* skipBytes(pieces: AsyncIterable<Buffer>, byteCount: number): AsyncGenerator<Buffer> {
  let skippedBytes = byteCount
  for await (const piece of pieces) {
    if (skippedBytes < piece.length) yield skippedBytes === 0 ? piece : piece.subarray(skippedBytes)
    skippedBytes = Math.max(0, skippedBytes - piece.length)
  }
}

interface Places {
  /** Databases and policies that exist in the target. */
  readonly made: Set<string>
  /** Databases that directives name while all points go to another one. */
  readonly named: Set<string>
}

async function storeParts(
  parts: readonly ExportPart[],
  { made, named }: Places,
  options: ImportLinesOptions,
): Promise<void> {
  const { target, areStatementsRun, databaseOverride, warn } = options
  for (const part of parts) {
    if (part.kind === 'statement') {
      // When the user names another database, the one that the file creates is not needed.
      if (target === null || !areStatementsRun || databaseOverride !== null) continue
      await runStatement(target, part.text)
        .catch(ignoreConflict)
        .catch((error) => {
          const isWrong =
            isRefused(error) && !(error instanceof ClientError && ['denied', 'unreachable'].includes(error.kind))
          if (!isWrong || !options.areFailedStatementsSkipped) throw error
          warn(`a statement has failed: ${error.message}`)
        })
      continue
    }
    const database = databaseOverride ?? part.database
    if (databaseOverride !== null && part.database !== '' && !named.has(part.database)) {
      named.add(part.database)
      if (named.size === 2) {
        warn(
          `the file contains ${[...named].join(', ')} and perhaps more databases; all of their points go to ${database}`,
        )
      }
    }
    const make = () => makePlace({ ...part, database }, { target: target!, made, warn })
    if (target !== null && areStatementsRun) await make()
    try {
      await storePoints({ ...part, database }, options)
    } catch (error) {
      if (!isPolicyMissing(error)) throw error
      // A policy that the user names is not made: it may be a typing error.
      if (part.retentionPolicy === options.start.retentionPolicy) {
        const hint = `SHOW RETENTION POLICIES ON ${quoteName(database)} lists those that exist`
        throw new ClientError('missing', (error as Error).message, { hint, cause: error })
      }
      await make()
      await storePoints({ ...part, database }, options)
    }
  }
}

async function storePoints(
  { database, retentionPolicy, body }: Extract<ExportPart, { kind: 'points' }>,
  options: ImportLinesOptions,
): Promise<void> {
  const { target, precision, isCompressed, rejected, signal } = options
  if (database === '') throw new ClientError('rejected', 'the file names no database for its points')
  refuseOverwrites(body, options)
  if (target === null) return
  const place = { database, retentionPolicy, precision, isCompressed }
  const write = (bytes: Uint8Array) => retryBusy(() => target.write({ ...place, body: bytes }), signal)
  const pieces = [...splitByNames(body)]
  for (let piece = pieces.shift(); piece !== undefined; piece = pieces.shift()) {
    const refusal = await refusalOf(() => write(piece))
    if (refusal === null) continue
    const swallowed = await recoverLines(splitLines(decodeRaw(piece)), refusal, {
      send: (part) => write(encodeRaw(part.join('\n') + '\n')),
      onRejected: ({ line, reason }) => rejected.add(line, reason),
    })
    const rest = encodeRaw(swallowed.join('\n'))
    refuseOverwrites(rest, options)
    pieces.unshift(...splitByNames(rest))
  }
}

function refuseOverwrites(body: Buffer, { areFailedStatementsSkipped, warn }: ImportLinesOptions): void {
  const loss = areAllTimed(body) ? null : checkOverwrites(splitLines(body.toString()))
  if (loss === null) return
  // `influx -import` writes such lines.
  if (!areFailedStatementsSkipped) throw new ClientError('rejected', loss, { hint: OVERWRITE_HINT })
  warn(`${loss}; ${OVERWRITE_HINT}`)
}

/** Null when the target takes all. */
async function refusalOf(send: () => Promise<void>): Promise<string | null> {
  try {
    await send()
    return null
  } catch (error) {
    if (!isRefusal(error)) throw error
    return error.message
  }
}

function isPolicyMissing(error: unknown): boolean {
  return error instanceof Error && error.message.startsWith('retention policy not found')
}

/**
 * Creates the database and the retention policy that an export names for its points. Exports of InfluxDB do not tell how
 * long a policy keeps points, so it then keeps them for ever, and the user is told.
 */
async function makePlace(
  { database, retentionPolicy: policy, policySettings = '' }: Omit<ExportContext, 'section'>,
  { target, made, warn }: Making,
): Promise<void> {
  const place = `${database}\0${policy}`
  if (database === '' || made.has(place)) return
  const settings = parsePolicySettings(policySettings)
  const wanted = { name: policy, ...(settings ?? ENDLESS) }
  await ensureDatabase(target, database, wanted)
  made.add(place)
  if (policy === '') return
  const name = `${quoteName(policy)} ON ${quoteName(database)}`
  const duration = toDuration(((await ensurePolicy(target, database, wanted)) ?? wanted).duration)
  if (settings !== null && duration !== toDuration(settings.duration)) {
    const change = `ALTER RETENTION POLICY ${name} DURATION ${settings.duration}`
    warn(`the policy ${policy} of ${database} keeps points for ${duration}; as in the export: ${change}`)
  }
  if (settings === null && duration === 'INF' && policy !== USUAL_POLICY) {
    warn(
      `the policy ${policy} of ${database} now keeps points forever, because the export does not include its duration. ` +
        `SHOW RETENTION POLICIES ON ${quoteName(database)} shows it on the old server; then set it here: ` +
        `ALTER RETENTION POLICY ${name} DURATION <duration>, and DEFAULT at the end if it is the default`,
    )
  }
}
