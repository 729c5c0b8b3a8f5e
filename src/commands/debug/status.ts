/** Shows on one page whether the server is healthy. */

import { setTimeout as sleep } from 'node:timers/promises'
import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { renderMembers } from '../../cli/cluster/render-cluster.ts'
import { checkFlags, nagiosCode, renderNagios, renderPrometheus } from '../../cli/debug/check-format.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { checkOutcomeOf, type StatusDocument, statusOf, unknownStatus } from '../../cli/debug/server-status.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes, formatSeconds } from '../../cli/progress/format-quantity.ts'
import { ClientError } from '../../client/client-error.ts'
import { describeBackupAge } from '../../client/health/own-reasons.ts'
import { readSections } from '../../client/sections/sections.ts'
import { maskFor } from '../../client/text/mask-controls.ts'

/** `--watch 0s` would be a busy loop. */
const WATCH_MS_MIN = 100

export default class DebugStatus extends BaseCommand {
  static override summary = 'Show whether the server is healthy, and if not, why'
  static override description =
    `Refused requests are shown as notices, which change neither the health state nor the exit code. With --check-format nagios it exits with 0 (ok), 1 (warning), 2 (critical) or 3 (unknown) instead.

EXIT CODES
  0 done   4 server unreachable   5 not an admin   8 with --check: something is wrong`
  static override seeAlso = ['debug health', 'top', 'health']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --host http://db1:8086 --check-format nagios',
    '<%= config.bin %> <%= command.id %> --check --max-backup-age 26h',
    '<%= config.bin %> <%= command.id %> --watch 2s',
  ]
  static override flags = {
    ...targetFlags,
    ...checkFlags,
    'max-backup-age': Flags.custom<number>({ parse: parseDurationFlag })({
      helpValue: 'DURATION',
      summary:
        'Warn when the last complete backup is older, or there is none [default: status.backup-age-max of the server].',
    }),
    watch: Flags.custom<number>({ parse: parseDurationFlag })({
      helpValue: 'DURATION',
      summary: 'Repeat every DURATION until Ctrl-C; with --json, one document per line.',
      exclusive: ['check', 'check-format'],
    }),
  }

  async run() {
    const { flags } = await this.parse(DebugStatus)
    if (flags['check-format'] !== undefined) return await this.#runCheck(flags['check-format'], flags)
    if (flags.watch !== undefined) return await this.#watch(flags.watch, flags)
    const status = await readStatus(flags)
    this.log(renderStatus(status))
    if (flags.check && status.state !== 'healthy') process.exitCode = exitCode('mismatch')
    return status
  }

  /** Runs until Ctrl-C, also while the server does not answer: users watch a restart with it. */
  async #watch(intervalMs: number, flags: StatusFlags): Promise<never> {
    for (;;) {
      const status = await readStatus(flags).catch((error: Error) => {
        if (error instanceof ClientError && error.kind === 'unreachable') return unknownStatus(error.message, now())
        throw error
      })
      const text = this.jsonEnabled() ? JSON.stringify(status) : `${status.time}  ${renderStatus(status)}\n`
      process.stdout.write(maskFor(process.stdout, `${text}\n`))
      await sleep(Math.max(WATCH_MS_MIN, intervalMs))
    }
  }

  /** Prints a line for the monitoring system also when the server does not answer. */
  async #runCheck(format: 'nagios' | 'prometheus', flags: StatusFlags): Promise<StatusDocument> {
    const status = await readStatus(flags).catch((error: Error) => unknownStatus(error.message, now()))
    const outcome = checkOutcomeOf(status)
    this.log(format === 'nagios' ? renderNagios(outcome) : renderPrometheus(outcome))
    if (format === 'nagios') process.exitCode = nagiosCode(outcome.state)
    else if (outcome.state !== 'ok') process.exitCode = exitCode('mismatch')
    return status
  }
}

type StatusFlags = Parameters<typeof withDebugSource>[0] & { readonly 'max-backup-age'?: number }

async function readStatus(flags: StatusFlags): Promise<StatusDocument> {
  const expected = { backupAgeMsMax: flags['max-backup-age'] ?? null }
  return await withDebugSource(flags, async (source) =>
    statusOf(await source.ask('server'), source.name, now(), expected),
  )
}

function now(): string {
  return new Date().toISOString()
}

function renderStatus(status: StatusDocument): string {
  const { state, reasons, notices, nodes, members, scrub, last_backup, influxdb_version } = status
  const sections = readSections(status)
  const hasFiles = sections.every(({ scope }) => scope !== 'store')
  const ofFiles = (text: string): string => (hasFiles ? text : '–')
  const rows = nodes.map((node) => [
    String(node.id),
    node.addr,
    node.state,
    node.role,
    node.version,
    node.uptime_s === null ? '–' : formatSeconds(node.uptime_s),
    formatBytes(Number(node.disk_free_bytes)),
    ofFiles(formatBytes(Number(node.wal_bytes))),
    ofFiles(String(node.files)),
    ofFiles(formatBytes(Number(node.file_bytes))),
    String(node.series),
  ])
  const heading = [
    'NODE',
    'ADDRESS',
    'STATE',
    'ROLE',
    'VERSION',
    '#UP',
    '#DISK FREE',
    '#WAL',
    '#FILES',
    '#SIZE',
    '#SERIES',
  ]
  const why = reasons.map(({ severity, text, hint }) => `${severity === 'critical' ? '✗' : '!'} ${text}\n    → ${hint}`)
  const name = `${state[0].toUpperCase()}${state.slice(1)}`
  const isCritical = reasons.some(({ severity }) => severity === 'critical')
  const word = isCritical ? `✗ ${name} (critical)` : `${state === 'healthy' ? '✓' : '!'} ${name}`
  const lines = [
    word,
    ...why,
    ...notices.map(({ text, hint }) => `· ${text}\n    → ${hint}`),
    '',
    ...(members.length === 0 ? [] : [renderMembers(members), '']),
    textColumns(heading, rows),
    '',
    ...sections.flatMap((section) => section.describe?.(section.state, textColumns) ?? []),
    ...(influxdb_version === null ? [] : [`stands in    for version ${influxdb_version} of InfluxDB`]),
    renderBackup(last_backup),
  ]
  return [...lines, ...renderScrub(hasFiles ? scrub : null)].join('\n')
}

function renderBackup(backup: StatusDocument['last_backup']): string {
  if (backup === null) return 'last backup  none known to this database'
  const { id, age_s: age, state, size_bytes: size, repository, covers } = backup
  const part = covers === 'part' ? '  (only a part of the data)' : ''
  return `last backup  ${id}  ${describeBackupAge(age)}  ${state}  ${formatBytes(Number(size))}  ${repository}${part}`
}

function renderScrub(scrub: StatusDocument['scrub']): string[] {
  if (scrub === null || scrub.interval_s === 0) return []
  const last =
    scrub.finished === null ? 'no complete round yet' : `last complete round ended ${scrub.finished.slice(0, 16)}`
  if (!scrub.reading) return [`file check   ${last}`]
  const { read_bytes: read, bytes } = scrub
  return [`file check   ${formatBytes(read)} of ${formatBytes(bytes)} read in this round, ${last}`]
}
