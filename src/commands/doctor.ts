/** Checks whether this machine is fit to run the server. */

import { BaseCommand } from '../cli/base-command.ts'
import { exitCode } from '../cli/failure/exit-codes.ts'
import { configFlags, readServerConfig } from '../cli/flags/config-flags.ts'
import { renderFindings } from '../cli/output/render-findings.ts'
import type { ConfigValues } from '../config/option-table.ts'
import { type Finding, fail, ok, warn } from '../operations/doctor/finding.ts'

export default class Doctor extends BaseCommand {
  static override summary = 'Check whether this machine is suitable for running the server'
  static override description =
    `Checks Node, kernel, limits, memory, clock, disk, the layout of the files, native modules, the port, a copy of InfluxDB, and ClickHouse or the S3 bucket for tiering, with the configuration that \`serve\` would use. Changes nothing. To measure the disk it writes and syncs one small file. In the bucket it writes and deletes one small object.

EXIT CODES
  0 suitable, perhaps with warnings   8 something has to be changed first`
  static override seeAlso = ['serve', 'config check']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --config /etc/hyperbyte/hyperbyte.toml --json',
  ]
  static override flags = configFlags

  async run() {
    const { flags } = await this.parse(Doctor)
    const findings = await examine(flags)
    this.log(renderFindings(findings))
    const isFit = findings.every(({ state }) => state !== 'fail')
    if (!isFit) process.exitCode = exitCode('mismatch')
    return { schema: 'hyperbyte.doctor/1', fit: isFit, checks: findings }
  }
}

async function examine(flags: Parameters<typeof readServerConfig>[0]): Promise<Finding[]> {
  const { examineMachine } = await import('../operations/doctor/examine-machine.ts')
  const { thisMachine } = await import('../config/this-machine.ts')
  const { finding, values, ...place } = await readPlace(flags)
  const { memoryBytes } = thisMachine()
  const ofMachine = await examineMachine({ ...place, memoryBytes })
  return [
    finding,
    ...ofMachine,
    ...(await examineSwitch(place.dataDir)),
    ...(values?.['data.layout'] === 'auto' ? await examineLayout(place.dataDir) : []),
    ...(values?.['storage.engine'] === 'clickhouse' ? await examineClickHouse(values) : []),
    ...(values?.['tier.url'] ? [await examineTier(values['tier.url'])] : []),
  ]
}

async function examineLayout(dataDir: string): Promise<Finding[]> {
  // The engine may not load without the native modules. Their own check reports that.
  const loaded = await import('../operations/doctor/check-layout.ts').catch(() => null)
  return loaded?.checkLayout(dataDir) ?? []
}

async function examineSwitch(dataDir: string): Promise<Finding[]> {
  const loaded = await import('../operations/doctor/check-switch.ts').catch(() => null)
  return loaded?.checkSwitch(dataDir) ?? []
}

async function examineTier(url: string): Promise<Finding> {
  const { openTierStore } = await import('../object-store/tier-store.ts')
  const { checkTier } = await import('../operations/doctor/check-tier.ts')
  return await checkTier(openTierStore(url, process.env))
}

async function examineClickHouse(values: ConfigValues): Promise<Finding[]> {
  const { toClickHouseOptions } = await import('../daemon/engine-options.ts')
  const { examineServers } = await import('../engine/index.ts')
  const { judgeClickHouse } = await import('../operations/doctor/check-clickhouse.ts')
  return judgeClickHouse(await examineServers(toClickHouseOptions(values)), values['clickhouse.username'])
}

/** A faulty configuration becomes a finding. The other checks then use the defaults. */
async function readPlace(flags: Parameters<typeof readServerConfig>[0]) {
  try {
    const { values, warnings } = await readServerConfig(flags)
    const place = {
      dataDir: values['data.dir'],
      address: values['http.bind-address'],
      isSecure: values['http.https-enabled'],
    }
    const [warning] = warnings
    const finding =
      warning === undefined
        ? ok('configuration', 'right')
        : warn('configuration', warning, 'hyperbyte config check lists every warning')
    return { finding, values, ...place }
  } catch (error) {
    const { faults } = error as { faults?: readonly string[] }
    if (faults === undefined) throw error
    const { OPTIONS } = await import('../config/option-table.ts')
    const { thisMachine } = await import('../config/this-machine.ts')
    const machine = thisMachine()
    return {
      finding: fail('configuration', faults[0], 'hyperbyte config check lists every error'),
      dataDir: flags['data-dir'] === undefined ? OPTIONS['data.dir'].default(machine) : String(flags['data-dir']),
      address: OPTIONS['http.bind-address'].default(machine),
      isSecure: false,
      values: null,
    }
  }
}
