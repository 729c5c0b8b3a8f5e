/** Brings cold files back to the local disk. */

import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import { progressFlags } from '../../cli/progress/progress-reporter.ts'
import { showTransfer } from '../../cli/tier/render-tier.ts'

export default class TierRecall extends BaseCommand {
  static override summary = 'Move cold files that are newer than tier.after back to the local disk'
  static override description =
    `First raise tier.after or tier.after-by-policy, and restart the server. With "never" all files come back, and you can then remove tier.url. After Ctrl-C, the same command brings back the rest.

EXIT CODES
  0 done   1 tiering is off   4 server or bucket unreachable   5 not an admin   6 no such database
  9 the data directory is in use   11 disk full`
  static override seeAlso = ['tier status', 'help config']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --database telegraf',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte',
  ]
  static override flags = {
    ...targetFlags,
    database: Flags.string({ char: 'd', helpValue: 'NAME', summary: 'Only this database.' }),
    ...progressFlags,
  }

  async run() {
    const { flags } = await this.parse(TierRecall)
    const { files, bytes } = await withDebugSource(flags, (source) =>
      showTransfer(source, flags, 'download', () => source.ask('tier-recall', { db: flags.database ?? '' })),
    )
    this.log(`recalled ${files === 1 ? '1 file' : `${files} files`}, ${formatBytes(bytes)}`)
    if (files === 0)
      this.note(
        'files older than tier.after stay in the bucket; to recall them, raise tier.after, or set it to "never"',
      )
    return { schema: 'hyperbyte.tier.recall/1', files, bytes }
  }
}
