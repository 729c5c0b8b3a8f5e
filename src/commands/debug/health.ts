/** Probes each part of the server and shows how long each probe took. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import {
  type CheckOutcome,
  checkFlags,
  nagiosCode,
  renderNagios,
  renderPrometheus,
} from '../../cli/debug/check-format.ts'
import { type DebugSource, withDebugSource } from '../../cli/debug/debug-source.ts'
import { nodeFlag, requireNode } from '../../cli/debug/node-flag.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { ClientError } from '../../client/client-error.ts'
import { describeBackupAge, describeReadOnly, overdueBackup } from '../../client/health/own-reasons.ts'
import { HttpClient } from '../../client/http-client.ts'
import { columnOf, runStatement } from '../../client/run-statement.ts'

interface Probe {
  readonly node: number
  readonly probe: string
  readonly ok: boolean
  readonly ms: number
  readonly text: string
}

export default class DebugHealth extends BaseCommand {
  static override summary = 'Probe each part of the server and show how long it took'
  static override description =
    `With --check-format nagios it exits with 0 (ok) or 2 (critical) instead, even if the server is unreachable.

EXIT CODES
  0 healthy   4 server unreachable   5 not an admin   6 no such node   8 a probe failed, or the backup is overdue
  9 the data directory is in use`
  static override seeAlso = ['health', 'debug status']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --check-format prometheus',
  ]
  static override flags = {
    ...targetFlags,
    ...nodeFlag,
    ...checkFlags,
    check: Flags.boolean({
      summary: 'Has no effect, because the command always exits with code 8 when a probe fails.',
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugHealth)
    requireNode(flags)
    const format = flags['check-format']
    const probes = await withDebugSource(flags, runProbes).catch((error: Error) => {
      // A monitoring system needs its line also when the server does not answer.
      if (format === undefined) throw error
      return [{ node: 0, probe: 'connect', ok: false, ms: 0, text: error.message }]
    })
    const outcome = outcomeOf(probes)
    if (format === 'nagios') this.log(renderNagios(outcome))
    else if (format === 'prometheus') this.log(renderPrometheus(outcome))
    else this.log(renderProbes(probes))
    const isHealthy = outcome.state === 'ok'
    if (format === 'nagios') process.exitCode = nagiosCode(outcome.state)
    else if (!isHealthy) process.exitCode = exitCode('mismatch')
    return { schema: 'hyperbyte.debug.health/1', healthy: isHealthy, probes }
  }
}

function outcomeOf(probes: readonly Probe[]): CheckOutcome {
  const failed = probes.filter(({ ok }) => !ok)
  return {
    name: 'hyperbyte health',
    state: failed.length === 0 ? 'ok' : 'critical',
    text: failed.length === 0 ? 'all probes passed' : failed.map(({ probe, text }) => `${probe}: ${text}`).join('; '),
    metrics: probes.map(({ probe, ms }) => ({ name: `${probe}_ms`, value: Math.round(ms * 10) / 10 })),
  }
}

async function runProbes(source: DebugSource): Promise<Probe[]> {
  const { target } = source
  const probes: Probe[] = []
  const run = async (probe: string, work: () => Promise<string>) => {
    const startMs = performance.now()
    const outcome = await work().then(
      (text) => ({ ok: true, text }),
      (error: Error) => {
        // Missing rights say nothing about the health of the server.
        if (error instanceof ClientError && error.kind === 'denied') throw error
        return { ok: false, text: error.message }
      },
    )
    probes.push({ node: 0, probe, ms: performance.now() - startMs, ...outcome })
  }
  if (target instanceof HttpClient) {
    // When the server cannot be reached at all, the command fails, not a probe.
    await target.ping()
    await run('ping', async () => `version ${(await target.ping()).version}`)
    await run('ready', async () => target.checkReady().then(() => 'accepts writes and queries'))
  }
  await run('query', async () => {
    const { length } = columnOf(await runStatement(target, 'SHOW DATABASES'), 'name')
    return `${length} databases`
  })
  await run('log', async () => {
    const server = await source.ask('server')
    if (server.stats.is_read_only === true) throw new Error(describeReadOnly(server))
    return `at record ${server.log_sequence}`
  })
  await run('data', async () => {
    const { damage } = await source.ask('server')
    if (damage) throw new Error(`${damage.text}; see hyperbyte debug damage`)
    return 'no damage is known'
  })
  await run('backup', async () => {
    const server = await source.ask('server')
    const overdue = overdueBackup(server)
    if (overdue !== null) throw new Error(overdue)
    const { last_backup: backup } = server
    return backup === null ? 'none known' : `${backup.id}, ${describeBackupAge(backup.age_s)}`
  })
  return probes
}

function renderProbes(probes: readonly Probe[]): string {
  const rows = probes.map(({ node, probe, ok, ms, text }) => [
    ok ? '✓ ok' : '✗ fail',
    String(node),
    probe,
    ms.toFixed(1),
    text,
  ])
  return textColumns(['STATE', '#NODE', 'PROBE', '#MS', '~WHAT'], rows)
}
