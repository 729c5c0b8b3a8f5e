/** The flags of `user grant` and `user revoke`, and the statement that they run. */

import { Flags } from '@oclif/core'
import { runStatement } from '../../client/run-statement.js'
import { quoteName } from '../../engine/client.js'
import { OperationError } from '../failure/operation-error.js'
import { type TargetFlagValues, withTarget } from '../open-target.js'

export const grantFlags = {
  database: Flags.string({ char: 'd', helpValue: 'NAME', summary: 'Database that the privilege applies to.' }),
  privilege: Flags.option({ options: ['read', 'write', 'all'] as const })({
    default: 'all' as const,
    summary: 'The privilege: read, write, or both.',
  }),
  admin: Flags.boolean({
    default: false,
    summary: 'All privileges on all databases, instead of one privilege on one database.',
  }),
}

interface GrantFlagValues extends TargetFlagValues {
  readonly database?: string
  readonly privilege: string
  readonly admin: boolean
}

type Verb = 'GRANT' | 'REVOKE'

/** Runs the statement, and resolves with it and with the right that it changed. */
export async function changeRight(verb: Verb, name: string, flags: GrantFlagValues) {
  const statement = grantStatement(verb, name, flags)
  await withTarget(flags, (target) => runStatement(target, statement))
  return {
    statement,
    name,
    admin: flags.admin,
    database: flags.admin ? null : (flags.database ?? null),
    privilege: flags.admin ? null : flags.privilege,
  }
}

function grantStatement(verb: Verb, user: string, flags: GrantFlagValues): string {
  const direction = verb === 'GRANT' ? 'TO' : 'FROM'
  if (flags.admin) return `${verb} ALL PRIVILEGES ${direction} ${quoteName(user)}`
  if (flags.database === undefined) {
    throw new OperationError('no database named', { exit: 'usage', hint: 'add --database NAME, or --admin' })
  }
  return `${verb} ${flags.privilege.toUpperCase()} ON ${quoteName(flags.database)} ${direction} ${quoteName(user)}`
}
