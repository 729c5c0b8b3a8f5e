/** Moves a running server to ClickHouse. Run again, it continues where it stopped. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { yesFlag } from '../cli/confirm-destruction.ts'
import { hostFlag, serverFlags } from '../cli/flags/connection-flags.ts'
import { parseDurationFlag, requireFlag } from '../cli/flags/parse-flags.ts'
import { sourceFlags } from '../cli/flags/source-flags.ts'
import { progressFlags } from '../cli/progress/progress-reporter.ts'

export default class Move extends BaseCommand {
  static override summary = 'Move a running server, with all its data, to ClickHouse'
  static override description =
    `Copies the points to an empty server with storage = clickhouse, and compares them, while clients keep writing. With --cut-over it then
pauses writes, copies and verifies the remaining points, and transfers all users, tokens, buckets and tasks. From then on the source refuses all changes.

Both servers need the same release and an admin's login. The source needs data.log-keep-age or data.log-keep-size. The progress is saved in
--state, so you can resume after any interruption by running the same command again.

EXIT CODES
  0 done   2 wrong flag, or not confirmed   4 source or target unreachable   5 not an admin   7 something prevents the move
  9 the state is in use   130 stopped by Ctrl-C`
  static override seeAlso = ['changes', 'backfill run', 'debug diff']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --to http://new:8086',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --to http://new:8086 --cut-over',
    '<%= config.bin %> <%= command.id %> --source http://old:8086 --to http://new:8086 --abort',
  ]
  static override flags = {
    ...sourceFlags,
    source: Flags.string({
      helpGroup: 'SOURCE',
      helpValue: 'URL',
      summary: 'The server to move, or one node of its cluster; may be http://NAME:PASSWORD@HOST:8086.',
    }),
    ...serverFlags,
    host: hostFlag(['to']),
    state: Flags.string({
      default: './hyperbyte-move',
      helpValue: 'DIR',
      summary: 'State directory for the progress.',
    }),
    'dry-run': Flags.boolean({ exclusive: ['abort'], summary: 'Check both servers, and print what will change.' }),
    'cut-over': Flags.boolean({
      exclusive: ['abort'],
      summary: 'Finish the move: the source then refuses all changes, and the target accepts them.',
    }),
    'max-pause': Flags.custom<number>({ parse: parseDurationFlag })({
      default: 10_000,
      defaultHelp: async () => '10s',
      helpValue: 'DURATION',
      summary:
        'With --cut-over: the longest time for which to pause writes. If the final comparison takes longer, the source accepts writes again.',
    }),
    abort: Flags.boolean({ summary: 'Cancel the move: the source accepts changes again, and the target is emptied.' }),
    force: Flags.boolean({
      dependsOn: ['abort'],
      summary:
        'With --abort: cancel even after the cut-over, or if the target is unreachable. Changes made on the target are not copied back.',
    }),
    ...yesFlag,
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(Move)
    const source = requireFlag(flags.source, '--source URL')
    requireFlag(flags.host, '--to URL')
    const { runMoveCommand } = await import('../cli/move/run-move-command.ts')
    return this.conclude(await runMoveCommand({ ...flags, source }))
  }
}
