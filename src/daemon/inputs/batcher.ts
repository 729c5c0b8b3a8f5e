/**
 * Collects the lines of one input, and writes them through the engine. One batch is written at a time, so the points of a sender keep
 * their order; the next batch grows meanwhile. Each sender's part of a batch is a write of its own, so a refusal names the right sender.
 * The WAL syncs these writes together.
 *
 * Senders get no acknowledgement and never retry. So the batcher repeats a write that may succeed later, until it closes.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { splitByNames } from '../../client/codec/split-by-names.ts'
import type { InputKind, InputValues } from '../../config/inputs/input-options.ts'
import { type ErrorCode, HyperbyteError, joinOutcomes, type Precision, type WriteOutcome } from '../../engine/index.ts'
import { type ClientIdentity, type Refusal, refusalOfBug, refusalOfError, refusalOfWrite } from '../clients/refusal.ts'
import { createOnWrite } from '../http/create-on-write.ts'
import type { ListenerServices } from '../listener-services.ts'
import { createSystemClock } from '../system-clock.ts'
import type { InputCounters } from './input-counters.ts'
import type { Lines } from './parsers/lines.ts'

const WAITING_BYTES_MAX = 32 * 2 ** 20
const RETRY_MS = 250
/** Every line has a timestamp, so a repeated write stores the same points. */
const PASSING_ERRORS: ReadonlySet<ErrorCode> = new Set(['unavailable', 'write-timeout', 'no-space'])

type Options = Omit<InputValues<InputKind>, 'enabled' | 'bind-address' | 'insecure'> & {
  readonly precision?: Precision
}

type Services = Pick<ListenerServices, 'engine' | 'log' | 'clients'>

interface Part {
  readonly pieces: Buffer[]
  pointCount: number
}

export class Batcher {
  readonly nowNs = createSystemClock()
  readonly #services: Services
  readonly #options: Options
  readonly #counters: InputCounters
  /** By the address of the sender. */
  #parts = new Map<string, Part>()
  #pointCount = 0
  #byteCount = 0
  #timer: NodeJS.Timeout | undefined
  #isDue = false
  #writing: Promise<void> | null = null
  #creating: Promise<void> | null = null
  #isWarned = false
  #isClosing = false

  constructor(services: Services, options: Options, counters: InputCounters) {
    this.#services = services
    this.#options = options
    this.#counters = counters
  }

  /** Takes the lines even when it is full. The sender should then wait for `room`. */
  add(sender: string, lines: Lines): void {
    this.#countParsed(sender, lines)
    if (lines.pointCount === 0) return
    const part = this.#parts.get(sender) ?? { pieces: [], pointCount: 0 }
    this.#parts.set(sender, part)
    part.pieces.push(lines.toBytes())
    part.pointCount += lines.pointCount
    this.#pointCount += lines.pointCount
    this.#byteCount += lines.text.length
    this.#timer ??= setTimeout(() => {
      this.#isDue = true
      this.#writeIfDue()
    }, this.#options['batch-timeout'])
    this.#writeIfDue()
  }

  /** For senders that cannot wait: drops the lines when it is full. */
  offer(sender: string, lines: Lines): void {
    if (this.#isFull && lines.pointCount > 0) this.#drop(sender, lines)
    else this.add(sender, lines)
  }

  async room(): Promise<void> {
    while (this.#isFull) await this.#writing
  }

  /** For a sender that waits for the outcome: writes at once, and does not retry. Throws what `Engine.write` throws. */
  async writeNow(sender: string, lines: Lines): Promise<WriteOutcome> {
    this.#countParsed(sender, lines)
    if (lines.pointCount === 0) return { writtenCount: 0, rejectedCount: 0, message: null }
    return await this.#write(sender, { pieces: [lines.toBytes()], pointCount: lines.pointCount }, () => false)
  }

  refuse(sender: string, refusal: Refusal): void {
    this.#services.clients.countRefusal(this.#clientOf(sender), 'write', refusal)
  }

  /** From now on it writes without delay, and tries each write once more. Resolves when no line waits. May be called again. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.#writeIfDue()
    while (this.#writing !== null) await this.#writing
  }

  get #isFull(): boolean {
    const { 'batch-size': size, 'batch-pending': pending } = this.#options
    return this.#pointCount >= size * pending || this.#byteCount >= WAITING_BYTES_MAX
  }

  #countParsed(sender: string, lines: Lines): void {
    this.#counters.countParsed(lines)
    const { fault, warning, dropCounts } = lines
    if (fault !== null) {
      const cause = dropCounts.login > 0 ? 'login' : 'syntax'
      this.refuse(sender, { cause, reason: fault, pointCount: dropCounts.login + dropCounts.malformed })
    }
    if (warning === null || this.#isWarned) return
    this.#isWarned = true
    this.#services.log.warn('an input is storing points that may not be what the sender meant', {
      client: this.#clientOf(sender).address,
      reason: warning,
    })
  }

  #drop(sender: string, lines: Lines): void {
    this.#countParsed(sender, lines)
    this.#counters.dropCounts.overflow += lines.pointCount
    const reason = 'points arrive faster than they are written; batch-size and batch-pending limit how many may wait'
    this.refuse(sender, { cause: 'limit', reason, pointCount: lines.pointCount })
  }

  #writeIfDue(): void {
    const isDue = this.#isDue || this.#isClosing || this.#isFull || this.#pointCount >= this.#options['batch-size']
    if (!isDue || this.#writing !== null || this.#pointCount === 0) return
    const parts = [...this.#parts]
    this.#parts = new Map()
    this.#pointCount = this.#byteCount = 0
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#isDue = false
    const isRepeated = ({ code }: HyperbyteError) => PASSING_ERRORS.has(code) && !this.#isClosing
    this.#writing = Promise.allSettled(parts.map(([sender, part]) => this.#write(sender, part, isRepeated))).then(
      () => {
        this.#writing = null
        this.#writeIfDue()
      },
    )
  }

  /** Counts and reports every outcome, also the one that it throws. */
  async #write(sender: string, part: Part, isRepeated: (error: HyperbyteError) => boolean): Promise<WriteOutcome> {
    const client = this.#clientOf(sender)
    const body = Buffer.concat(part.pieces)
    for (;;) {
      try {
        const outcome = await this.#store(client, body)
        this.#counters.countWritten(outcome)
        if (outcome.writtenCount > 0) this.#services.clients.countWrite(client, outcome.writtenCount)
        const refusal = refusalOfWrite(outcome)
        if (refusal !== null) this.refuse(sender, refusal)
        return outcome
      } catch (error) {
        const isExpected = error instanceof HyperbyteError
        const refusal = isExpected ? refusalOfError(error) : refusalOfBug(error)
        if (!isExpected || !isRepeated(error)) {
          this.#counters.countFailed(part.pointCount)
          this.refuse(sender, { pointCount: part.pointCount, ...refusal })
          throw error
        }
        this.refuse(sender, refusal)
        await sleep(RETRY_MS)
      }
    }
  }

  async #store({ address: client, database }: ClientIdentity, lines: Buffer): Promise<WriteOutcome> {
    const { engine } = this.#services
    const { 'retention-policy': retentionPolicy, 'consistency-level': level, precision = 'n' } = this.#options
    if (engine.catalog.database(database) === undefined) {
      this.#creating ??= createOnWrite(engine, database, retentionPolicy || undefined).finally(() => {
        this.#creating = null
      })
      await this.#creating
    }
    const target = { database, retentionPolicy, precision, consistency: level || undefined }
    const request = { format: 'line-protocol', nowNs: this.nowNs(), client, ...target } as const
    const outcomes: WriteOutcome[] = []
    for (const body of splitByNames(lines)) outcomes.push(await engine.write({ ...request, body }))
    return outcomes.reduce(joinOutcomes)
  }

  #clientOf(sender: string): ClientIdentity {
    return { address: `${sender} via ${this.#counters.name}`, user: '', database: this.#options.database }
  }
}
