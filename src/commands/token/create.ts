/** Creates stored tokens, and prints their values. */

import { Args, Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { OperationError } from '../../cli/failure/operation-error.ts'
import { readSecretFile } from '../../cli/flags/connection-flags.ts'
import { parseDurationFlag } from '../../cli/flags/parse-flags.ts'
import { log } from '../../cli/log/command-log.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { withTokens } from '../../cli/with-tokens.ts'
import { PAIRS_RULE, parsePairs, type TokenDocument } from '../../client/documents/token-documents.ts'
import { columnOf, runStatement } from '../../client/run-statement.ts'
import type { QueryTarget } from '../../client/target.ts'
import { quoteIdent, quoteText } from '../../engine/client.ts'

export default class TokenCreate extends BaseCommand {
  static override summary = 'Create a token that can do only what you allow'
  static override description =
    `Prints the token's value. Save it now, because the server keeps only a hash. With several names, each line has a name and its value.
Clients send "Authorization: Token VALUE", or use the value as the password of any user name.

append:DB writes points, and cannot read or delete them. read:DB queries. write:DB writes and deletes.
read-all and write-all cover all databases, also later ones. admin allows everything.
monitor is for /metrics, top --readonly and debug status. backup takes backups, and so reads everything.

With --tag, the token reads and writes only the series with one of these values of the tag. It can have only read:DB and append:DB,
and cannot use SQL. The command says how many series match now. Write a comma in a value as \\, in single quotes.

A running server creates a token only if authentication is on, or if you have turned it off explicitly with http.auth-enabled = false.

EXIT CODES
  0 created   2 wrong name, scope, tag or value, or no authentication   4 server unreachable   5 not an admin   7 the name or value is in use`
  static override seeAlso = ['token list', 'token revoke', 'user create']
  static override examples = [
    '<%= config.bin %> <%= command.id %> porch --allow append:home --expires 365d',
    '<%= config.bin %> <%= command.id %> acme --allow read:solar --tag site=a --tag site=b',
    '<%= config.bin %> <%= command.id %> nightly --allow backup',
    '<%= config.bin %> <%= command.id %> old-telegraf --allow append:telegraf --value-file influxdb.token',
  ]
  static override strict = false
  static override args = { name: Args.string({ required: true, description: 'Name of the token; up to 1000 names.' }) }
  static override flags = {
    ...targetFlags,
    allow: Flags.string({
      required: true,
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'SCOPE',
      summary:
        'append:DB, read:DB, write:DB, read-all, write-all, monitor, backup or admin; repeat it for several scopes.',
    }),
    tag: Flags.string({
      multiple: true,
      multipleNonGreedy: true,
      helpValue: 'KEY=VALUE',
      summary: 'Allow only the series with this tag; repeat it for more values of the same key.',
    }),
    expires: Flags.custom<number>({ parse: parseDurationFlag })({
      helpValue: 'DURATION',
      summary: 'How long the token is valid, such as 365d [default: until it is revoked].',
    }),
    'value-file': Flags.string({
      helpValue: 'FILE',
      summary: 'File with an existing random value of at least 32 characters, such as a token of InfluxDB 2.x.',
    }),
  }

  async run() {
    const { flags, argv } = await this.parse(TokenCreate)
    const { allow: scopes, expires, 'value-file': file } = flags
    const tag = flags.tag && parsePairs(flags.tag)
    if (tag === null) throw new OperationError(`wrong --tag: ${PAIRS_RULE}`, { exit: 'usage' })
    const order = {
      names: argv.map(String),
      scopes,
      tag,
      expires_in_s: expires === undefined ? undefined : expires / 1000,
      value: file === undefined ? undefined : readSecretFile(file).trim(),
    }
    const { tokens, is_auth_enabled: isChecked } = await withTokens(flags, async (admin, target) => {
      const created = await admin.create(order)
      const [first, second] = created.tokens
      // The values are printed before the count, which may take long.
      for (const { name, value } of created.tokens)
        this.log(second ? `${name} ${value}` : (value ?? `created token ${name}`))
      await noteMatches(target, first)
      return created
    })
    for (const name of tokens[0].missing_databases) {
      log.problem(`warning: the database ${name} does not exist; create it with hyperbyte db create`)
    }
    if (isChecked === false) log.problem('warning: the server checks no token while http.auth-enabled is false')
    return { schema: 'hyperbyte.token.create/1', tokens }
  }
}

/** A mistyped tag gives a token that matches nothing. A count that fails is only a warning, because the token exists by then. */
async function noteMatches(
  target: QueryTarget,
  { tag, scopes, missing_databases: missing }: TokenDocument,
): Promise<void> {
  if (tag === undefined) return
  const condition = tag.values.map((value) => `${quoteIdent(tag.key)}::tag = ${quoteText(value)}`).join(' OR ')
  for (const database of new Set(scopes.map((scope) => scope.slice(scope.indexOf(':') + 1)))) {
    if (missing.includes(database)) continue
    try {
      const ask = (text: string) => runStatement(target, text, { database })
      // Without FROM, only the default policy would count.
      const sources = columnOf(await ask('SHOW RETENTION POLICIES'), 'name').map(
        (name) => `${quoteIdent(String(name))}./.*/`,
      )
      const series = await ask(`SHOW SERIES EXACT CARDINALITY FROM ${sources.join(', ')} WHERE ${condition}`)
      const count = columnOf(series, 'count').reduce((sum: number, each) => sum + Number(each), 0)
      if (count > 0) log.info(`the tag matches ${count} series of ${database} now`)
      else log.problem(`warning: the tag matches no series of ${database} yet; its key and values must match exactly`)
    } catch (error) {
      log.problem(`warning: cannot count the series of ${database} that have the tag: ${(error as Error).message}`)
    }
  }
}
