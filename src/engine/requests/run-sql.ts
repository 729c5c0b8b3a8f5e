/**
 * Runs one SQL statement: parses and checks it, admits it like any query, opens the measurements that it names, puts their rows
 * into its text, and lets DuckDB run that. No view is stored, because files and memtables change with every flush.
 *
 * The steps are in `sql-query`. `parse-sql.ts` gets DuckDB's own tree, which exists only for SELECT. `read-statement.ts` refuses all
 * that could reach a file, a setting or another table. `find-tables.ts` resolves names among the readable databases.
 * `splice-relations.ts` replaces each measurement by a parameter, and the new text is checked again. `read-bounds.ts` narrows times and
 * series. Then `storage/sql/open-relation.ts` pins the sources, `compile-relation.ts` applies overwrites and deletes, and
 * `duckdb/user-statement.ts` streams the chunks.
 */

import { HyperbyteError } from '../domain/errors.js'
import type { SqlChunk, SqlColumn, SqlDescription, SqlParameter } from '../domain/sql-values.js'
import type { MemoryShare } from '../domain/work/memory-budget.js'
import {
  describeColumns,
  inferParameterTypes,
  openRows,
  type StatementRows,
  type UserStatement,
} from '../duckdb/user-statement.js'
import { explainEnd, reasonOfEnd } from '../query/pace.js'
import { adaptText, NUMERIC_MACROS } from '../sql-query/adapt-text.js'
import { adviceOn, requireListing, type Shortfall } from '../sql-query/behind-rollups.js'
import { mayDeadlock, openBuffered } from '../sql-query/buffer-unions.js'
import { foldCase } from '../sql-query/column-names.js'
import { describeTable, requirePolicy, requireTable, tablesOf } from '../sql-query/find-tables.js'
import { mayForceCast, refuseForcedCasts } from '../sql-query/forced-casts.js'
import { withoutSemicolons } from '../sql-query/lex-sql.js'
import { compileListing, listingOf } from '../sql-query/list-names.js'
import {
  emptyTables,
  type OpenedTables,
  openTables,
  type TableParts,
  type TableReading,
} from '../sql-query/open-tables.js'
import { parseSql, positionOf } from '../sql-query/parse-sql.js'
import { planStatement } from '../sql-query/plan-statement.js'
import { readStatement, type StatementFacts } from '../sql-query/read-statement.js'
import { checkSpliced, spliceRelations, withoutRelations } from '../sql-query/splice-relations.js'
import {
  type ListedTable,
  type SqlAuthorizer,
  type SqlEngine,
  SqlError,
  type SqlRequest,
  type SqlResult,
} from '../sql-query/sql.js'
import { refuseInfluxql, toSqlError } from '../sql-query/sql-errors.js'
import { STATISTICS_MACROS, withoutGuards } from '../sql-query/statistics.js'
import type { TableRef } from '../sql-query/syntax-tree.js'
import { TIME_MACROS } from '../sql-query/time-macros.js'
import { type TranslatedRequest, translateRequest } from '../sql-query/translate-request.js'
import { checkBoundLength, SIZE_MACROS } from '../sql-query/value-sizes.js'
import type { SliceLocks } from '../state/slice-locks.js'
import type { OpenRelation } from '../storage/sql/open-relation.js'
import { type AdmissionParts, type AdmittedQuery, admitQuery } from './admit-query.js'

export interface SqlParts extends AdmissionParts, TableParts {
  readonly locks: SliceLocks
}

interface Admitted extends TranslatedRequest, ReadText {
  readonly query: AdmittedQuery
  printText(): string
  checkPrivileges(): void
}

interface ReadText {
  /** Null unless the statement lists names. */
  readonly listing: TableRef | null
  readonly facts: StatementFacts
}

export class SqlRunner implements SqlEngine {
  /** Of runs since the start. Errors include those before admission. */
  readonly counts = { statementCount: 0, errorCount: 0 }
  readonly #parts: SqlParts
  #macros: Promise<void> | null = null

  constructor(parts: SqlParts) {
    this.#parts = parts
  }

  tables(database: string, authorizer: SqlAuthorizer | null): readonly ListedTable[] {
    return tablesOf(this.#parts.catalog, database, authorizer)
  }

  async describe(asked: SqlRequest): Promise<SqlDescription> {
    const { catalog, duckdb } = this.#parts
    const admitted = await this.#admit(asked, { hasRead: false })
    const { request, listing, facts, query } = admitted
    try {
      if (listing !== null) {
        const columns = await describeColumns(duckdb, compileListing(listing, catalog, request), [], query.ending)
        return { columns, parameterTypes: request.parameters.map(({ type }) => type ?? 'text') }
      }
      const { reading, selects } = await this.#betweenSlices(admitted, async () => {
        const reading = await this.#readingOf(admitted)
        return { reading, selects: emptyTables(catalog, reading) }
      })
      const text = await this.#splice(reading, Math.max(request.parameters.length, highestParameter(facts)))
      // DuckDB infers no types behind a table that is a parameter.
      const inlined = spliceRelations(
        reading.text,
        reading.facts,
        reading.tables,
        selects.map((select) => `(${select})`),
      )
      const parameterTypes = await inferParameterTypes(duckdb, { text: inlined, parameters: request.parameters })
      const statement = { text: withoutSemicolons(text), parameters: selects.map(asParameter), nowNs: request.nowNs }
      const columns = await describeColumns(duckdb, statement, parameterTypes, query.ending)
      return { columns: columns.map(renameColumn), parameterTypes }
    } catch (error) {
      throw await explain(duckdb.explain(error), admitted, [])
    } finally {
      query.finish()
    }
  }

  async run(request: SqlRequest): Promise<SqlResult> {
    const countError = (): void => void this.counts.errorCount++
    this.counts.statementCount++
    const admitted = await this.#admit(request, { hasRead: true }).catch((error) => {
      countError()
      throw error
    })
    const memory = this.#parts.resources.memory.of(admitted.query.ending).open()
    const running = new RunningStatement(admitted, memory, countError)
    // Each string is in memory twice: decoded, and in the response.
    const onStrings = (byteCount: number): void => memory.hold(2 * byteCount)
    await running.start(async (opened) => {
      // An open relation no longer changes.
      const statement = await this.#betweenSlices(admitted, () => this.#compile(admitted, opened))
      const isBuffered = admitted.listing === null && mayDeadlock(admitted.facts.queries, opened.relations)
      return await (isBuffered ? openBuffered : openRows)(
        this.#parts.duckdb,
        { onStrings, ...statement },
        admitted.query.ending,
      )
    })
    return running
  }

  async #admit(request: SqlRequest, { hasRead }: { hasRead: boolean }): Promise<Admitted> {
    const { catalog, duckdb } = this.#parts
    let query: AdmittedQuery | undefined
    try {
      await this.#createMacros()
      refuseInfluxql(request.text)
      let read = request.translate === undefined ? await this.#read(request.text) : null
      const checkPrivileges = (): void => {
        request.authorizer?.checkLogin()
        for (const use of read?.facts.tables ?? []) requirePolicy(catalog, request, use)
      }
      const printText = (): string => printSql(request)
      const demands = { printText, checkPrivileges, hasRead, hasChange: false, hasCopy: false, needsRows: true }
      query = await admitQuery(demands, request, this.#parts)
      const translated = await this.#translate(request, query)
      read ??= await this.#read(translated.request.text)
      checkPrivileges()
      return { ...translated, ...read, printText, checkPrivileges, query }
    } catch (error) {
      query?.finish()
      // Too many queries run. Unlike other limits, this one passes.
      if (
        query === undefined &&
        error instanceof HyperbyteError &&
        error.code === 'limit-exceeded' &&
        error.cause === undefined
      ) {
        throw new SqlError('unavailable', '53400', error.message)
      }
      throw toSqlError(duckdb.explain(error))
    }
  }

  /** Waits while a repair has locked a slice of one of the tables, whatever its times: the columns are those of all times. */
  async #betweenSlices<T>({ request, facts, query }: Admitted, work: () => Promise<T>): Promise<T> {
    const leave = await this.#parts.locks.enter(
      ({ database, measurement }) =>
        facts.tables.some(
          ({ name }) =>
            foldCase(name[name.length - 1]) === foldCase(measurement) &&
            (name.length > 1 || request.database === database),
        ),
      query.ending,
    )
    return await work().finally(leave)
  }

  async #read(text: string): Promise<ReadText> {
    const root = await parseSql(this.#parts.duckdb, text)
    const listing = listingOf(root)
    return { listing, facts: readStatement(listing === null ? root : (listing.query ?? { type: 'SELECT_NODE' }), text) }
  }

  /** A table may be missing because this node lacks a new policy or privilege. */
  async #translate(request: SqlRequest, { ending }: AdmittedQuery): Promise<TranslatedRequest> {
    const { agreement } = this.#parts
    return await translateRequest(this.#parts, request, ending).catch(async (error) => {
      if (ending.aborted) throw reasonOfEnd(ending)
      if (agreement === undefined || !(error instanceof SqlError) || error.sqlState !== '42P01') throw error
      await agreement.catchUp('metadata', 'a check of privileges')
      return await translateRequest(this.#parts, request, ending)
    })
  }

  #createMacros(): Promise<void> {
    const create = async (): Promise<void> => {
      for (const macro of [...TIME_MACROS, ...NUMERIC_MACROS, ...STATISTICS_MACROS, ...SIZE_MACROS])
        await this.#parts.duckdb.run(macro)
    }
    this.#macros ??= create().catch((error) => {
      // The next statement tries again.
      this.#macros = null
      throw error
    })
    return this.#macros
  }

  async #compile(admitted: Admitted, opened: OpenedTables): Promise<UserStatement> {
    const { request, listing, facts } = admitted
    const { parameters, nowNs, timeZone } = request
    const { catalog, duckdb } = this.#parts
    if (listing !== null) return compileListing(listing, catalog, request)
    if (highestParameter(facts) > parameters.length) {
      throw new SqlError('invalid', '42P02', `there is no value for the parameter $${highestParameter(facts)}`)
    }
    if (facts.parameters.size < highestParameter(facts)) {
      throw new SqlError(
        'invalid',
        '42P18',
        `the statement skips a parameter: use each of $1 to $${highestParameter(facts)}`,
      )
    }
    checkBoundLength(facts, parameters)
    const reading = await this.#readingOf(admitted)
    const text = await this.#splice(reading, parameters.length)
    const plan = () => planStatement(duckdb, reading, emptyTables(catalog, reading))
    if (mayForceCast(reading.facts)) refuseForcedCasts(await plan())
    const selects = await openTables(this.#parts, reading, opened)
    if (opened.shortfalls.length > 0) requireListing((await plan()).plan, reading.facts, opened.shortfalls)
    admitted.checkTypes()
    return { text, parameters: [...parameters, ...selects.map(asParameter)], nowNs, timeZone }
  }

  async #readingOf({ request, facts: written, query }: Admitted): Promise<TableReading> {
    const { catalog, duckdb } = this.#parts
    // The positions in errors are those of the user's text.
    for (const use of written.tables) requireTable(catalog, request, use)
    const text = adaptText(
      request,
      written,
      (use) => describeTable(catalog, requireTable(catalog, request, use)).columns,
    )
    const facts = text === request.text ? written : readStatement(await parseSql(duckdb, text), text)
    return { request, text, facts, query, tables: facts.tables.map((use) => requireTable(catalog, request, use)) }
  }

  /** Returns the text with a parameter for each table. They follow the user's `ownCount` parameters. */
  async #splice({ text: adapted, facts, tables }: TableReading, ownCount: number): Promise<string> {
    if (tables.length === 0) return adapted
    const text = spliceRelations(
      adapted,
      facts,
      tables,
      tables.map((_, i) => `query($${ownCount + i + 1})`),
    )
    checkSpliced(await parseSql(this.#parts.duckdb, text), text, ownCount, tables.length)
    return text
  }
}

/** Holds the relations and the place among the running queries until the statement ends, however it ends. */
class RunningStatement implements SqlResult {
  columns: readonly SqlColumn[] = []
  warnings: SqlResult['warnings'] = []
  readonly #admitted: Admitted
  readonly #memory: MemoryShare
  readonly #relations: OpenRelation[] = []
  readonly #record: (isFailed: boolean) => void
  #rows: StatementRows | null = null
  #ended: Promise<void> | null = null
  #isClosed = false
  #hasAnswered = false
  /** The check of the files; null if DuckDB has read since. */
  #checked: Promise<void> | null = null

  constructor(admitted: Admitted, memory: MemoryShare, onError: () => void) {
    this.#memory = memory
    this.#admitted = admitted
    const record = admitted.query.measure(admitted.printText)
    this.#record = (isFailed) => {
      record(isFailed)
      if (isFailed) onError()
    }
  }

  async start(open: (opened: OpenedTables) => Promise<StatementRows>): Promise<void> {
    const { ending, warnings } = this.#admitted.query
    const shortfalls: Shortfall[] = []
    try {
      this.#rows = await open({ relations: this.#relations, shortfalls })
      if (ending.aborted) throw reasonOfEnd(ending)
    } catch (error) {
      throw await this.#fail(error)
    }
    this.columns = this.#rows.columns.map(renameColumn)
    const notices = new Set(shortfalls.map(({ rollup }) => adviceOn(rollup)))
    this.warnings = [...warnings, ...Array.from(notices, (text) => ({ level: 'warning' as const, text }))]
    // A client that has stopped reading may never ask again.
    ending.addEventListener('abort', () => void this.#end(!this.#isClosed))
  }

  async next(): Promise<SqlChunk | null> {
    const { ending, progress } = this.#admitted.query
    try {
      const chunk = this.#ended === null ? ((await this.#rows?.next()) ?? null) : null
      this.#checked = null
      // Most statements have read all their input before their first row.
      if (chunk === null || !this.#hasAnswered) await this.#recheck()
      this.#hasAnswered = true
      if (this.#isClosed) return null
      if (ending.aborted) throw reasonOfEnd(ending)
      if (chunk === null) await this.close()
      else progress.answeredRowCount += chunk.rowCount
      return chunk
    } catch (error) {
      if (this.#isClosed) return null
      throw await this.#fail(error)
    }
  }

  checkPrivileges(): void {
    try {
      this.#admitted.checkPrivileges()
    } catch (error) {
      throw toSqlError(error)
    }
  }

  async checkFiles(): Promise<void> {
    try {
      await this.#recheck()
    } catch (error) {
      throw await this.#fail(error)
    }
  }

  close(): Promise<void> {
    this.#isClosed = true
    this.#admitted.query.ending.abort(new HyperbyteError('query-interrupted', 'query interrupted'))
    return this.#end(false)
  }

  #recheck(): Promise<void> {
    this.#checked ??= (async () => {
      for (const relation of this.#relations) if (this.#ended === null) await relation.recheck()
    })()
    return this.#checked
  }

  async #fail(cause: unknown): Promise<SqlError> {
    const error = await explain(cause, this.#admitted, this.#ended === null ? this.#relations : [])
    // `next` throws it again.
    this.#admitted.query.ending.abort(error)
    await this.#end(true)
    return error
  }

  #end(isFailed: boolean): Promise<void> {
    this.#ended ??= (async () => {
      await this.#rows?.close()
      this.#memory.release()
      // A file that is removed during its check would count as missing.
      await this.#checked?.catch(() => {})
      for (const relation of this.#relations) await relation.release()
      this.#record(isFailed)
      this.#admitted.query.finish()
    })()
    return this.#ended
  }
}

async function explain(
  cause: unknown,
  { request, facts, query }: Admitted,
  relations: readonly OpenRelation[],
): Promise<SqlError> {
  // DuckDB knows only that it was interrupted; the signal knows why.
  if (query.ending.aborted) return toSqlError(explainEnd(cause, query.ending))
  let error = cause
  for (const relation of relations) error = await relation.explain(error)
  return toSqlError(error, (name) => {
    const node = facts.columnRefs.find(
      ({ column_names: names = [] }) => foldCase(names.at(-1) ?? '') === foldCase(name),
    )
    return node === undefined ? null : positionOf(request.text, node)
  })
}

/** For the lists of queries, which have both languages. */
function printSql({ text }: SqlRequest): string {
  return `/* SQL */ ${text.trim().replace(/\s+/g, ' ')}`
}

function highestParameter({ parameters }: StatementFacts): number {
  return [...parameters].reduce((max, number) => Math.max(max, number), 0)
}

function asParameter(text: string): SqlParameter {
  return { type: 'text', text }
}

function renameColumn({ name, type }: SqlColumn): SqlColumn {
  return { name: withoutGuards(withoutRelations(name)), type }
}
