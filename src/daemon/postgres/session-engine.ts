/** The engine's SQL as one session sees it: with its user, database and settings, and in PostgreSQL's dialect. */

import {
  type Ending,
  type SqlColumn,
  SqlError,
  type SqlParameter,
  type SqlRequest,
  type SqlResult,
} from '../../engine/index.js'
import type { Identity } from '../auth/authenticator.js'
import { sqlAuthorizerOf } from '../auth/query-authorizer.js'
import { type CatalogTable, numberTables, type SessionFacts } from './dialect/session-facts.js'
import { type TranslatedSelect, translateSelect } from './dialect/translate-select.js'
import type { Startup } from './log-in.js'
import type { PostgresContext } from './postgres-context.js'
import { SessionSettings } from './session-settings.js'
import { SQL_STATE, statementError } from './sql-state.js'
import { quoteUnlessPlain, type Select } from './statements/parse-statements.js'
import { parameterTypeOf } from './values/decode-parameter.js'
import { TYPES } from './values/types.js'

/** Messages count columns in a signed 16-bit number. */
const COLUMN_COUNT_MAX = 32_767

export class SessionEngine {
  readonly settings: SessionSettings
  readonly #context: PostgresContext
  readonly #startup: Startup
  readonly #identity: Identity
  readonly #processId: number

  constructor(context: PostgresContext, startup: Startup, identity: Identity, processId: number) {
    this.#context = context
    this.#startup = startup
    this.#identity = identity
    this.#processId = processId
    const policy = this.#access().database?.defaultRetentionPolicy || 'public'
    this.settings = new SessionSettings(
      { session_authorization: startup.user, search_path: quoteUnlessPlain(policy) },
      startup.settings,
    )
  }

  /** `declaredOids`: 0 or missing where the client leaves a parameter's type open. */
  async describe(
    select: Select,
    declaredOids: readonly number[],
    ending: Ending,
  ): Promise<{ columns: readonly SqlColumn[]; oids: number[] }> {
    const given = declaredOids.map((oid) => ({ type: parameterTypeOf(oid), text: null }))
    const { translated, request } = this.#prepare(select, given, ending)
    const { columns, parameterTypes } = await this.#context.engine.sql
      .describe(request)
      .catch(locate(select, translated))
    const oids = Array.from({ length: Math.max(declaredOids.length, translated.places.length) }, (_, at) => {
      const { index = -1, isArray = false } = translated.places[at] ?? {}
      return declaredOids[at] || TYPES[parameterTypes[index] ?? 'text'][isArray ? 'arrayOid' : 'oid']
    })
    return { columns: nameColumns(columns, translated), oids }
  }

  async run(select: Select, parameters: readonly SqlParameter[], ending: Ending): Promise<SqlResult> {
    const { engine, clients, rateLimits } = this.#context
    // Without authentication a client may claim any name.
    const user = this.#identity.kind === 'user' ? this.#startup.user : ''
    const refusal = rateLimits.admitQuery({ user, address: this.#startup.address })
    if (refusal !== null) throw new SqlError('limit-exceeded', SQL_STATE.configuredLimit, refusal.text)
    const { translated, request } = this.#prepare(select, parameters, ending)
    if (translated.places.length > parameters.length) {
      throw statementError(
        'protocolViolation',
        `the statement has ${translated.places.length} parameters, and got ${parameters.length}`,
      )
    }
    const result = await engine.sql.run(request).catch(locate(select, translated))
    clients.countQuery(this.#startup)
    return {
      columns: nameColumns(result.columns, translated),
      warnings: result.warnings,
      next: () => result.next(),
      checkPrivileges: () => result.checkPrivileges(),
      close: () => result.close(),
    }
  }

  #access() {
    const { catalog } = this.#context.engine
    const authorizer = sqlAuthorizerOf(this.#identity, catalog)
    const mayRead = (name: string) => authorizer?.mayRead(name) ?? true
    const database = mayRead(this.#startup.database) ? catalog.database(this.#startup.database) : undefined
    return { authorizer, database, mayRead }
  }

  #prepare(
    select: Select,
    given: readonly SqlParameter[],
    signal: Ending,
  ): { translated: TranslatedSelect; request: SqlRequest } {
    const { engine, settings, nowNs } = this.#context
    const { authorizer, database, mayRead } = this.#access()
    const schemas = database?.retentionPolicies.map(({ name }) => name) ?? []
    const path = this.settings.schemas
    const fallback = path.length === 0 || path.includes('public') ? (database?.defaultRetentionPolicy ?? '') : path[0]
    // The first policy in the path has the tables. `public` stands for the default one.
    const schema = path.find((name) => schemas.includes(name)) ?? fallback
    let tables: ReadonlyMap<string, CatalogTable> | undefined
    const facts: SessionFacts = {
      user: this.#startup.user,
      database: this.#startup.database,
      processId: this.#processId,
      settings: this.settings,
      schema,
      schemas,
      databases: [...engine.catalog.meta.databases.keys()].filter(mayRead),
      tables: () => {
        tables ??= numberTables(engine.sql.tables(this.#startup.database, authorizer))
        return tables
      },
    }
    const translated = translateSelect(select.text, given, facts)
    const timeouts = [settings.limits.timeoutMs, this.settings.timeoutMs].filter((ms) => ms > 0)
    const request = {
      text: translated.text,
      parameters: translated.parameters,
      database: this.#startup.database,
      consistency: this.settings.consistency,
      retentionPolicy: schema,
      user: this.#identity.kind === 'user' ? this.#startup.user : '',
      limits: { ...settings.limits, timeoutMs: timeouts.length === 0 ? 0 : Math.min(...timeouts) },
      nowNs: nowNs(),
      authorizer,
      signal,
    }
    return { translated, request }
  }
}

function nameColumns(columns: readonly SqlColumn[], { names }: TranslatedSelect): readonly SqlColumn[] {
  if (columns.length > COLUMN_COUNT_MAX)
    throw statementError('programLimit', `a result may have ${COLUMN_COUNT_MAX} columns`)
  return names.length === columns.length
    ? columns.map(({ name, type }, index) => ({ name: names[index] ?? name, type }))
    : columns
}

/** Moves the position of an error from the statement to the client's query. In a translated text it would mislead. */
function locate({ text, before }: Select, translated: TranslatedSelect): (error: unknown) => never {
  return (error) => {
    if (!(error instanceof SqlError) || error.position === null) throw error
    const position = before === null || translated.text !== text ? null : [...before].length + error.position
    throw new SqlError(error.code, error.sqlState, error.message, { cause: error, position })
  }
}
