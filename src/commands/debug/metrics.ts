/** Prints the counters of the server. */

import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { metricsOf } from '../../cli/debug/metrics-of-server.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { listFlags } from '../../cli/output/list-table.ts'

export default class DebugMetrics extends BaseCommand {
  static override summary = "Print the server's metrics"
  static override description = `For monitoring, scrape /metrics of the server instead.

EXIT CODES
  0 done   4 server unreachable   5 not an admin   9 the data directory is in use`
  static override seeAlso = ['debug status', 'top']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --json',
  ]
  static override flags = { ...targetFlags, ...listFlags }

  async run() {
    const { flags } = await this.parse(DebugMetrics)
    const server = await withDebugSource(flags, (source) => source.ask('server'))
    const { metrics, texts } = metricsOf(server)
    const rows = Object.entries(metrics).map(([name, value]) => [name, String(value), texts[name] ?? ''])
    this.log(textColumns(['METRIC', '#VALUE', '~MEANING'], rows, flags))
    return { schema: 'hyperbyte.debug.metrics/2', metrics }
  }
}
