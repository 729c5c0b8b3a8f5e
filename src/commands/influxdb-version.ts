/** Shows the version of InfluxDB that a server stands in for, or opts in to version 2. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../cli/base-command.ts'
import { confirmDestruction, yesFlag } from '../cli/confirm-destruction.ts'
import { OperationError } from '../cli/failure/operation-error.ts'
import { targetFlags, withTarget } from '../cli/open-target.ts'
import { VERSION_PATH, type VersionDocument } from '../client/documents/version-documents.ts'

const SCHEMA = 'hyperbyte.influxdb-version/1'

export default class InfluxdbVersion extends BaseCommand {
  static override summary = 'Show or change the version of InfluxDB that a server acts as'
  static override description =
    `Version 2 has the buckets, mappings and statuses of InfluxDB 2.9, and needs logins. Before it changes a server, the command lists what clients will notice, and asks. You can go back to version 1 only by restoring a backup.

EXIT CODES
  0 done   2 not confirmed   4 server unreachable   5 not an admin   7 the server has no admin`
  static override seeAlso = ['db list', 'debug status']
  static override examples = [
    '<%= config.bin %> <%= command.id %>',
    '<%= config.bin %> <%= command.id %> 2 --dry-run',
    '<%= config.bin %> <%= command.id %> 2 --org acme --yes',
  ]
  static override args = { version: Args.string({ options: ['2'], description: 'The new version.' }) }
  static override flags = {
    org: Flags.string({ summary: 'Name of the organization.', helpValue: 'NAME' }),
    'dry-run': Flags.boolean({ summary: 'List the changes, and make none.' }),
    ...targetFlags,
    ...yesFlag,
  }

  async run() {
    const { flags, args } = await this.parse(InfluxdbVersion)
    if (args.version === undefined && flags.org !== undefined)
      throw new OperationError('--org needs the version', {
        exit: 'usage',
        hint: 'hyperbyte influxdb-version 2 --org NAME',
      })
    return await withTarget(flags, async (target) => {
      const before = (await target.getJson(VERSION_PATH)) as VersionDocument
      if (args.version === undefined) return this.#show(before)
      for (const change of before.changes) this.log(`- ${change}`)
      if (before.obstacle !== null)
        throw new OperationError(before.obstacle, { exit: 'conflict', hint: 'fix that, and run the command again' })
      if (flags['dry-run']) return this.#show(before)
      if (before.version === 1) await confirmDestruction('make the server act as InfluxDB 2.x from now on', flags.yes)
      const body = JSON.stringify({ version: 2, organization: flags.org ?? '' })
      const after = (await target.postJson(VERSION_PATH, { body })) as VersionDocument
      return this.#show({ ...after, changes: before.changes })
    })
  }

  #show(document: VersionDocument) {
    const { version, organization } = document
    this.log(
      `the server acts as InfluxDB ${version}.x${organization === null ? '' : `, with the organization ${organization}`}`,
    )
    return { schema: SCHEMA, ...document }
  }
}
