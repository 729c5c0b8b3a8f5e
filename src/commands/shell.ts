/** A shell for InfluxQL, SQL and Flux, like `influx`: interactive on a terminal, and for scripts with stdin or `--execute`. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { chartFlags } from '../cli/chart/chart-flags.ts'
import { databaseFlags } from '../cli/flags/connection-flags.ts'
import { parseDurationFlag } from '../cli/flags/parse-flags.ts'
import { targetFlags, withTarget } from '../cli/open-target.ts'
import { readWholeFile } from '../cli/read-input.ts'
import { askHidden } from '../cli/read-new-password.ts'
import { repairFlags } from '../cli/repair/repair-console.ts'
import { importForShell } from '../cli/shell/import-for-shell.ts'
import { CONSISTENCIES, FORMATS, PRECISIONS } from '../cli/shell/meta-command.ts'
import {
  type OpenShell,
  requireServer,
  runShellOnTerminal,
  runShellScript,
  shellVersion,
} from '../cli/shell/open-shell.ts'
import { SHELL_DEFAULTS } from '../cli/shell/shell-settings.ts'
import { splitScript } from '../cli/shell/split-input.ts'

/** The host when `--path-prefix` is given without `--host`. */
const LOCAL_HOST = '127.0.0.1'

const WITHOUT_EFFECT = 'Accepted for scripts written for the influx shell; has no effect.'

export default class Shell extends BaseCommand {
  // People and scripts written for the influx shell use this command. Programs use `query --json`.
  static override enableJsonFlag = false
  static override summary = 'Open a shell for InfluxQL, SQL and Flux'
  static override description =
    `Takes the commands of the \`influx\` shell (use, insert, format, precision, …) and its flags with one dash. Type help in it to see them. Reads statements from stdin when stdin is not a terminal. On a terminal, a REPAIR first shows its preview and asks. To browse and chart the data without a query, run hyperbyte top --view data.

EXIT CODES
  0 done   1 a statement failed   2 a command of the shell is wrong   4 server unreachable   5 not allowed
  6 no such database   9 the data directory is in use   130 stopped by Ctrl-C`
  static override seeAlso = ['query', 'help config']
  static override examples = [
    '<%= config.bin %> <%= command.id %> -d telegraf',
    '<%= config.bin %> <%= command.id %> -d telegraf --sql',
    `<%= config.bin %> <%= command.id %> -host db1 -database telegraf -execute 'SELECT last(usage_idle) FROM cpu' -precision rfc3339`,
    `echo 'SHOW DATABASES' | <%= config.bin %> <%= command.id %> --format csv`,
    '<%= config.bin %> <%= command.id %> -import -path telegraf.export -pps 100000',
  ]
  static override flags = {
    ...targetFlags,
    ...databaseFlags,
    ...repairFlags,
    timeout: Flags.custom<number>({ parse: parseDurationFlag })({
      default: 0,
      defaultHelp: async () => 'none',
      helpGroup: 'CONNECTION',
      helpValue: 'DURATION',
      summary: 'How long to wait for the server.',
    }),
    execute: Flags.string({ char: 'e', helpValue: 'TEXT', summary: 'Run these statements and exit.' }),
    sql: Flags.boolean({ summary: 'Begin in SQL, with times as rfc3339. The command `language` switches.' }),
    flux: Flags.boolean({ exclusive: ['sql'], summary: 'Begin in Flux, with times as rfc3339.' }),
    format: Flags.option({ options: FORMATS })({
      default: SHELL_DEFAULTS.format,
      summary: 'Output format.',
    }),
    precision: Flags.option({ options: PRECISIONS })({
      default: SHELL_DEFAULTS.precision,
      summary: 'Unit of times in results and in inserted points.',
    }),
    consistency: Flags.option({ options: CONSISTENCIES })({
      default: SHELL_DEFAULTS.consistency,
      hidden: true,
      summary: WITHOUT_EFFECT,
    }),
    ...chartFlags('braille'),
    pretty: Flags.boolean({ default: false, summary: 'Indent the JSON.' }),
    import: Flags.boolean({
      helpGroup: 'SOURCE',
      summary: 'Import a file of `influx_inspect export` and exit; the command `import` has more options.',
    }),
    path: Flags.string({ helpGroup: 'SOURCE', helpValue: 'FILE', summary: 'The file to import; may be gzip.' }),
    pps: Flags.integer({
      default: 0,
      min: 0,
      helpGroup: 'SOURCE',
      helpValue: 'N',
      summary: 'Import at most this many points per second; 0 is no limit.',
    }),
    compressed: Flags.boolean({ hidden: true, summary: 'Has no effect: gzip files are recognised by their content.' }),
    'path-prefix': Flags.string({ hidden: true, summary: 'Path after host and port.' }),
    type: Flags.option({ options: ['influxql', 'flux'] as const })({
      hidden: true,
      summary: 'The language, for scripts written for the influx shell.',
    }),
    // HyperbyteDB never asks for a client certificate. With another server that does, the error says so.
    cert: Flags.string({ hidden: true, summary: WITHOUT_EFFECT }),
    key: Flags.string({ hidden: true, summary: WITHOUT_EFFECT }),
    'insecure-certificate': Flags.boolean({ hidden: true, summary: WITHOUT_EFFECT }),
    'as-influx': Flags.boolean({ hidden: true, summary: 'Behave as the program influx where the two differ.' }),
    version: Flags.boolean({ hidden: true, summary: 'Print the version and exit.' }),
  }

  async run() {
    const { flags, metadata } = await this.parse(Shell)
    if (flags.version) {
      const { INFLUXDB_VERSION } = await import('../daemon/http/versions.ts')
      this.log(flags['as-influx'] ? `InfluxDB shell version: ${INFLUXDB_VERSION}` : shellVersion(this.config.version))
      return
    }
    const password = flags.password === '' ? await askHidden('password: ') : flags.password
    const connection = { ...flags, host: hostsOf(flags), password }
    if (flags.import) {
      const { text, notes, exitCode } = await importForShell(connection)
      process.stdout.write(text)
      for (const note of notes) this.note(note)
      process.exitCode = exitCode
      return
    }
    const language = flags.sql ? 'sql' : flags.flux ? 'flux' : (flags.type ?? 'influxql')
    const shell: OpenShell = {
      connection,
      version: this.config.version,
      repairFlags: flags,
      settings: {
        ...SHELL_DEFAULTS,
        language,
        database: flags.database ?? '',
        retentionPolicy: flags.rp ?? '',
        format: flags.format,
        precision:
          language !== 'influxql' && metadata.flags['precision']?.setFromDefault === true ? 'rfc3339' : flags.precision,
        consistency: flags.consistency,
        isPretty: flags.pretty,
        chart: { charts: flags.charts, palette: flags.palette },
      },
    }
    const isInteractive = flags.execute === undefined && process.stdin.isTTY === true && process.stdout.isTTY === true
    if (isInteractive) {
      process.exitCode = await withTarget(connection, (target) => runShellOnTerminal(target, shell))
      return
    }
    const inputs = splitScript(flags.execute ?? (await readWholeFile('-')), shell.settings.language, flags['as-influx'])
    await withTarget(connection, async (target) => {
      if (flags['as-influx']) await requireServer(target)
      await runShellScript(target, shell, inputs)
    })
  }
}

interface HostFlagValues {
  readonly host?: readonly string[]
  readonly 'path-prefix'?: string
}

/** Undefined when no flag names a host, so that the default holds. */
function hostsOf({ host, 'path-prefix': prefix = '' }: HostFlagValues): readonly string[] | undefined {
  // For Flux, users of influx give the whole route as the prefix.
  const path = prefix.replace(/\/?api\/v2\/query$/, '').replace(/^\/*(?=.)/, '/')
  return path === '' ? host : (host ?? [LOCAL_HOST]).map((each) => each + path)
}
