/** Changes the passphrase of an encrypted repository. */

import { Flags } from '@oclif/core'
import { repoFlag } from '../../cli/backup/backup-flags.ts'
import { BaseCommand } from '../../cli/base-command.ts'

export default class BackupPassphrase extends BaseCommand {
  static override summary = 'Change the passphrase of an encrypted repository'
  static override description =
    `The passphrase protects the repository's key, so only one small object changes. Running backups are not affected. A repository that \`backup copy\` has made keeps the old passphrase until you run this command on it too.

The key itself does not change. If somebody else may have had both the old passphrase and access to the repository, move to a new key with \`backup copy --to-passphrase-file\`.

EXIT CODES
  0 done   4 repository unreachable   5 wrong passphrase   6 no such repository   7 the repository is not encrypted`
  static override seeAlso = ['backup copy', 'backup create']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --repo /backup/hb --passphrase-file old.txt --new-passphrase-file new.txt',
    'With the old passphrase in HYPERBYTE_BACKUP_PASSPHRASE:\n<%= config.bin %> <%= command.id %> --repo s3://bucket/hb --new-passphrase-file new.txt',
  ]
  static override flags = {
    ...repoFlag,
    'new-passphrase-file': Flags.string({
      required: true,
      helpValue: 'FILE',
      summary: 'A file with the new passphrase.',
    }),
  }

  async run() {
    const { flags } = await this.parse(BackupPassphrase)
    const [{ Repository }, { openRepoStore, readPassphrase }] = await Promise.all([
      import('../../operations/backup/repository/repository.ts'),
      import('../../cli/backup/open-repo-store.ts'),
    ])
    const passphrase = readPassphrase(flags['new-passphrase-file'])
    const repository = await Repository.open(await openRepoStore(flags))
    await repository.changePassphrase(passphrase)
    this.log(`${flags.repo} has the new passphrase; give it to your backup jobs now`)
    this.log('copies of this repository still need the old passphrase; keep it until you have changed theirs too')
    return { schema: 'hyperbyte.backup.passphrase/1', repo: flags.repo }
  }
}
