/** Prints the change feed of a server. It never writes the position: only the consumer knows what its target has stored. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { databaseFlags, serverFlags } from '../cli/flags/connection-flags.ts'
import { withClient } from '../cli/open-client.ts'
import { maskFor } from '../client/text/mask-controls.ts'

export default class Changes extends BaseCommand {
  static override enableJsonFlag = false
  static override summary = 'Print the writes and deletes of a server, in order'
  static override description =
    `Prints line protocol, with comments as headers for positions, databases, policies and deletes. "write --changes" applies it to another server. The server needs data.log-keep-age or data.log-keep-size.

EXIT CODES
  0 done   1 the position is invalid, or the feed is off   4 server unreachable   5 not allowed   6 no such database
  7 changes after the position are no longer available`
  static override seeAlso = ['write', 'backfill run', 'debug diff', 'help config']
  static override examples = [
    '<%= config.bin %> <%= command.id %> -d telegraf --from now --follow',
    '<%= config.bin %> <%= command.id %> -d telegraf --follow --state pos | <%= config.bin %> write --changes --state pos --host http://copy:8086 -',
  ]
  static override flags = {
    ...serverFlags,
    database: databaseFlags.database,
    rp: Flags.string({ helpValue: 'NAME', summary: 'Only this retention policy [default: all].' }),
    measurement: Flags.string({ char: 'm', helpValue: 'NAME', summary: 'Only this measurement [default: all].' }),
    from: Flags.string({
      default: 'oldest',
      helpValue: 'oldest|now|POSITION',
      summary: 'Position to begin at. It is ignored if the --state file exists.',
    }),
    state: Flags.string({
      helpValue: 'FILE',
      summary: 'Begin at the position in this file. "write --changes --state" writes it; this command only reads it.',
    }),
    position: Flags.boolean({
      exclusive: ['follow'],
      summary: 'Print only the position at which the output would begin, to save it for --state.',
    }),
    follow: Flags.boolean({ char: 'f', summary: 'Wait for new changes, and reconnect when the server restarts.' }),
  }

  async run(): Promise<void> {
    const { flags } = await this.parse(Changes)
    const [{ fetchChanges }, { readPosition }] = await Promise.all([
      import('../operations/changes/fetch-changes.ts'),
      import('../cli/changes/position-file.ts'),
    ])
    const { state, database: db = '', rp = '', measurement = '', follow: isFollowing } = flags
    const saved = state === undefined ? null : await readPosition(state)
    const options = { from: saved ?? flags.from, filter: { db, rp, measurement }, isFollowing }
    await withClient(flags, async (client) => {
      let last = ''
      for await (const text of fetchChanges(client, { warn: (text) => this.problem(text), ...options })) {
        const position = /^# position=(\S+)/.exec(text)![1]
        if (flags.position) return await print(`${position}\n`)
        if (last === '' && state !== undefined) {
          const { announceViews } = await import('../operations/changes/announce-views.ts')
          await print(await announceViews(client, options.filter, position))
        }
        // A pipe gets an unchanged position too: only a write shows that its reader has ended.
        if (!process.stdout.isTTY || !last.endsWith(text)) await print(maskFor(process.stdout, text))
        last = text
      }
    })
  }
}

function print(text: string): Promise<void> {
  return new Promise((resolve, reject) => process.stdout.write(text, (error) => (error ? reject(error) : resolve())))
}
