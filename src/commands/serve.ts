/** Runs the server in the foreground. It logs to stderr and ends with 0 after SIGTERM or Ctrl-C. */

import { resolve } from 'node:path'
import { Flags } from '@oclif/core'
import { OperationError } from '../cli/failure/operation-error.ts'
import { configFlags, readStartConfig } from '../cli/flags/config-flags.ts'
import { giveUpRoot } from '../cli/image/volume.ts'
import { isColorWanted } from '../cli/output/color.ts'
import { RootCommand } from '../cli/root-command.ts'

export default class Serve extends RootCommand {
  static override summary = 'Run the database server'
  static override description = `Listens on 127.0.0.1:8086 and keeps its data in ./hyperbyte-data by default.

The server creates the data directory if it does not exist, and refuses one with files of another program. It also reads a
configuration file of InfluxDB 1.x (--config influxdb.conf), and uses those of its keys that apply to HyperbyteDB.

With --from-influxdb the first start copies InfluxDB's files and users, verifies the copy, and only then listens. It resumes after
an interruption, and never changes those files. InfluxDB's environment variables for inputs always apply, and the others only with this flag.

With --demo it takes no options from configuration files or environment variables, and accepts PostgreSQL clients on 127.0.0.1:15432,
or on a free port if that one is in use.

SIGTERM or Ctrl-C stops it cleanly; a second one stops it immediately. SIGHUP reloads the options that support it.

EXIT CODES
  0 stopped cleanly   1 failed   2 wrong flag or configuration   3 some points of InfluxDB would not be copied   6 no such directory of InfluxDB
  7 the data directory has other data or an unfinished copy or restore, or influxd still writes   8 the copy differs
  9 the data directory is in use   11 disk full   130 the copy was stopped by Ctrl-C`
  static override seeAlso = ['config init', 'doctor', 'health']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --demo',
    '<%= config.bin %> <%= command.id %> --dev',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --bind 127.0.0.1:8086',
    '<%= config.bin %> <%= command.id %> --config /etc/hyperbyte/hyperbyte.toml --check',
    '<%= config.bin %> <%= command.id %> --from-influxdb /var/lib/influxdb --data-dir /var/lib/hyperbyte --config /etc/influxdb/influxdb.conf',
  ]
  static override flags = {
    ...configFlags,
    'no-config-files': Flags.boolean({
      exclusive: ['config', 'profile', 'from-influxdb'],
      summary: "Read no configuration file, neither ./hyperbyte.toml nor the user's or the system's.",
    }),
    demo: Flags.boolean({
      summary:
        'Run a temporary server with a month of generated data in the database "demo", and remove the data on exit.',
    }),
    dev: Flags.boolean({
      exclusive: ['data-dir'],
      summary:
        'For trying things out: use an empty data directory, remove it on exit, and let writes create databases.',
    }),
    adopt: Flags.boolean({
      exclusive: ['dev', 'join'],
      summary:
        'With ClickHouse, after a loss of all nodes: fill an empty data directory from ClickHouse, and lock out the former nodes.',
    }),
    accept: Flags.option({ options: ['losses', 'existing-data'] as const })({
      env: 'HYPERBYTE_ACCEPT',
      summary:
        'With --from-influxdb: serve an incomplete copy, or serve a data directory that has other data and copy nothing.',
    }),
    'init-dir': Flags.string({
      env: 'HYPERBYTE_INIT_DIR',
      helpValue: 'DIR',
      summary:
        'With --from-influxdb: the init files of the first start: .iql files for 1.x, and scripts for 2.x. Default: /docker-entrypoint-initdb.d.',
    }),
    check: Flags.boolean({
      summary:
        "Check the configuration and exit. Before a switch, also read InfluxDB's files and rehearse the copy. After it, compare InfluxDB's files with their state at the copy.",
    }),
    'check-influxdb': Flags.boolean({
      exclusive: ['check', 'dev', 'demo'],
      summary: "After a switch: check whether you can delete InfluxDB's files, and exit with code 0 only then.",
    }),
    settle: Flags.string({
      dependsOn: ['check-influxdb'],
      helpValue: 'ID',
      summary: 'Declare that you have copied or given up the changes that --check-influxdb has listed with this ID.',
    }),
  }

  async run() {
    const { flags, raw } = await this.parse(Serve)
    const isTerminal = process.stderr.isTTY === true
    const isColored = isColorWanted({ isTerminal, environment: process.env })
    const options = { version: this.config.version, isTerminal, isColored }
    const isTyped = (name: string) => raw.some((token) => token.type === 'flag' && token.flag === name)
    const influxDir = flags.dev || flags.demo ? undefined : flags['from-influxdb']
    const needless = influxDir ? undefined : ['from-influxdb', 'accept', 'init-dir'].find(isTyped)
    if (needless !== undefined) {
      this.error(`--${needless} needs InfluxDB's directory in --from-influxdb, and neither --dev nor --demo`, {
        exit: 2,
      })
    }
    if (flags.demo) {
      const { runDemo } = await import('../cli/demo/run-demo.ts')
      await runDemo(Object.fromEntries(Object.entries(flags).filter(([name]) => isTyped(name))), options)
      return undefined
    }
    const loadConfig = () => readStartConfig(flags)
    const faults: string[] = []
    let config = await readStartConfig(flags, influxDir ? faults : undefined)
    if (flags.adopt && (config.values['storage.engine'] !== 'clickhouse' || config.values['cluster.join'].length > 0)) {
      this.error('--adopt needs --storage clickhouse, and no cluster.join', { exit: 2 })
    }
    if (flags.clickhouse !== undefined && config.values['storage.engine'] !== 'clickhouse') {
      this.error('--clickhouse needs --storage clickhouse', { exit: 2 })
    }
    const { findUnfinishedRestores } = await import('../operations/restore/unfinished-restores.ts')
    const [restore] = flags.dev ? [] : findUnfinishedRestores(config.values['data.dir'], 'offline')
    if (restore) throw new OperationError(restore.text, { exit: 'conflict', hint: restore.hint })
    if (flags['check-influxdb']) {
      const { checkRemoval } = await import('../cli/switch/check-removal.ts')
      this.log(await checkRemoval(config, { influxDir, settle: flags.settle }))
      return { schema: 'hyperbyte.serve.check/1', warnings: [] }
    }
    const { refuseForeignDirectory } = await import('../daemon/foreign-directory.ts')
    if (influxDir) {
      const { switchFromInfluxdb } = await import('../cli/switch/switch-from-influxdb.ts')
      const call = { influxDir, initDir: flags['init-dir'], accepted: flags.accept, isCheck: flags.check, faults }
      config = { ...config, warnings: [...config.warnings, ...(await switchFromInfluxdb(config, call))] }
    } else if (!flags.dev) {
      await refuseForeignDirectory(resolve(config.values['data.dir'])).catch(async (error) => {
        const { refuseInfluxFiles } = await import('../cli/refuse-influx-files.ts')
        refuseInfluxFiles(config.values['data.dir'], 'conflict')
        throw error
      })
    }
    giveUpRoot()
    const { isSwitched } = await import('../operations/switch/switch-record.ts')
    const hasSwitch = influxDir || (!flags.dev && isSwitched(config.values['data.dir']))
    const watch = hasSwitch ? await import('../cli/switch/watch-switch.ts') : null
    if (flags.check) {
      const problems = (await watch?.checkOnce(config, influxDir)) ?? []
      config = { ...config, warnings: [...config.warnings, ...problems.map(({ text, hint }) => `${text}; ${hint}`)] }
      for (const warning of config.warnings) this.problem(`warning: ${warning}`)
      const { describeInputsOff } = await import('../config/inputs/load-inputs.ts')
      const problem = describeInputsOff(config.inputs) ?? problems.at(0)?.text ?? null
      this.log(problem === null ? 'configuration ok' : `the server would start, but ${problem}`)
      return { schema: 'hyperbyte.serve.check/1', warnings: config.warnings }
    }
    const { runDaemon } = await import('../daemon/run-daemon.ts')
    const { loadDaemonDependencies } = await import('../daemon/daemon-dependencies.ts')
    const stopped = new AbortController()
    const switchWatch = await watch?.watchSwitch(config, influxDir, stopped.signal)
    const checkLogin = influxDir ? (await import('../cli/image/saved-login.ts')).checkSavedLogin : undefined
    await runDaemon(
      config,
      { isDev: flags.dev, isAdopting: flags.adopt, reloadConfig: loadConfig, switchWatch, checkLogin, ...options },
      await loadDaemonDependencies(),
    ).finally(() => stopped.abort())
    return undefined
  }
}
