/** Injects faults into a development server, for drills. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { serverFlags } from '../../cli/flags/connection-flags.ts'
import { parseDurationFlag, parseShareFlag } from '../../cli/flags/parse-flags.ts'
import { withClient } from '../../cli/open-client.ts'
import { formatSeconds } from '../../cli/progress/format-quantity.ts'
import { ClientError } from '../../client/client-error.ts'
import type { HttpClient } from '../../client/http-client.ts'

const PATH = '/api/v1/faults'

const KINDS = ['delay-writes', 'delay-queries', 'drop-writes', 'drop-queries', 'disk-full', 'flush-fails'] as const

interface FaultDocument {
  readonly id: string
  readonly kind: string
  readonly started: string
  readonly ends: string
  readonly delay_s: number
  readonly share: number
  readonly met: number
}

export default class DebugFault extends BaseCommand {
  static override hidden = true
  static override summary = 'Inject a fault into a development server for a while, for drills'
  static override description =
    `Only a server that was started with --dev, or with debug.fault-injection-enabled, accepts faults; others respond with 404. Without KIND the command lists the active faults. A fault ends automatically and never loses acknowledged writes.

delay-writes, delay-queries: a --share of the requests waits for --delay. drop-writes, drop-queries: the server closes the connection without a response and does not run the request. disk-full: the server responds to writes as on a full disk (507), and flushes fail. flush-fails: rows stay in memory and in the WAL.

EXIT CODES
  0 done   4 server unreachable   5 the server accepts no faults, or not an admin   6 no such fault`
  static override seeAlso = ['serve', 'debug status']
  static override examples = [
    '<%= config.bin %> <%= command.id %> delay-writes --delay 2s --share 50% --for 1m',
    '<%= config.bin %> <%= command.id %> disk-full --for 30s',
    '<%= config.bin %> <%= command.id %> --clear all',
  ]
  static override args = {
    kind: Args.string({ options: [...KINDS], description: 'The fault to inject.' }),
  }
  static override flags = {
    ...serverFlags,
    for: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 60_000,
      defaultHelp: async () => '1m',
      helpValue: 'DURATION',
      summary: 'How long the fault lasts, at most an hour.',
    }),
    delay: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 1000,
      defaultHelp: async () => '1s',
      helpValue: 'DURATION',
      summary: 'How long delay-writes and delay-queries delay a request, at most a minute.',
    }),
    share: Flags.custom<number>({ parse: parseShareFlag })({
      default: 1,
      defaultHelp: async () => '100%',
      helpValue: 'P%',
      summary: 'Fraction of the requests that the fault affects, spread evenly: 50% or 1/2.',
    }),
    clear: Flags.string({ helpValue: 'ID|all', summary: 'End this fault, or all faults, now.' }),
  }

  async run() {
    const { flags, args } = await this.parse(DebugFault)
    if (args.kind !== undefined && flags.clear !== undefined) {
      throw new OperationError('KIND and --clear cannot be given together', { exit: 'usage' })
    }
    const faults = await withClient(flags, async (client) => {
      client.stayWithNode()
      if (flags.clear !== undefined) return await clear(client, flags.clear)
      if (args.kind === undefined) return await ask(client, 'GET')
      const { delay, share } = flags
      const search = { kind: args.kind, for_ms: String(flags.for), delay_ms: String(delay), share: String(share) }
      return await ask(client, 'POST', search)
    })
    this.log(faults.length === 0 ? 'no fault is active' : renderFaults(faults))
    return { schema: 'hyperbyte.debug.fault/1', faults }
  }
}

async function clear(client: HttpClient, id: string): Promise<readonly FaultDocument[]> {
  if (id === 'all') return await ask(client, 'DELETE')
  const known = await ask(client, 'GET')
  if (known.some((fault) => fault.id === id)) return await ask(client, 'DELETE', { id })
  throw new OperationError(`there is no fault ${id}`, { exit: 'missing', hint: 'hyperbyte debug fault lists them' })
}

async function ask(
  client: HttpClient,
  method: 'GET' | 'POST' | 'DELETE',
  search: Readonly<Record<string, string>> = {},
): Promise<readonly FaultDocument[]> {
  const query = new URLSearchParams(search)
  try {
    const document = await client.askApi(method, query.size === 0 ? PATH : `${PATH}?${query}`)
    return (document as { faults: readonly FaultDocument[] }).faults
  } catch (error) {
    if (!(error instanceof ClientError) || error.status !== 404) throw error
    throw new OperationError(`${client.name} accepts no faults`, {
      exit: 'denied',
      hint: 'start a server without important data with --dev or debug.fault-injection-enabled',
      cause: error,
    })
  }
}

function renderFaults(faults: readonly FaultDocument[]): string {
  const rows = faults.map(({ id, kind, started, ends, delay_s, share, met }) => [
    id,
    kind,
    started.slice(0, 19),
    formatSeconds((Date.parse(ends) - Date.now()) / 1000),
    delay_s === 0 ? '' : `${delay_s} s`,
    `${Math.round(share * 100)}%`,
    String(met),
  ])
  return textColumns(['ID', 'KIND', 'SINCE', '#ENDS IN', '#DELAY', '#SHARE', '#MET'], rows)
}
