/**
 * DuckDB for storage: one in-memory instance that may use only the data directory, a pool of connections, and results
 * as typed arrays. SQL comes from our compilers, or has passed the checks of ../sql-query. quote-sql.ts quotes identifiers, and
 * user values are bound. Every statement goes through `prepare`, which refuses several statements in one text.
 */

import type {
  DuckDBConnection,
  DuckDBDataChunk,
  DuckDBInstance,
  DuckDBPreparedStatement,
  DuckDBResult,
} from '@duckdb/node-api'
import type { ColumnType } from '../domain/columns/column.js'
import { HyperbyteError } from '../domain/errors.js'
import type { EndSignal } from '../domain/work/ending.js'
import { QUERY_CALL_COUNT_MAX } from '../domain/work/thread-pool.js'
import { appendRows } from './append-rows.js'
import { CallSlots } from './call-slots.js'
import type { ColumnAppender } from './column-appender.js'
import type { ColumnCollector } from './column-collector.js'
import { type ColumnChunk, ColumnReader } from './column-reader.js'
import { createDuckdb } from './duckdb-library.js'
import { literalPath } from './literal-path.js'
import { quoteString } from './quote-sql.js'

export interface DuckdbOptions {
  /** SQL may touch only this directory and `coldDirs`. */
  readonly dataDir: string
  readonly coldDirs?: readonly string[]
  readonly tempDir: string
  readonly memoryBytesMax: number
  /** Limits the data in `tempDir`, where DuckDB puts what does not fit into memory. Absent = DuckDB's own limit. */
  readonly tempBytesMax?: number
  readonly threads: number
}

const INTERRUPT_INTERVAL_MS = 50
const DROP_AGAIN_MS = 200
/** An open result holds so many bytes for its reader. The default is 10 MiB, and only a connection can change it. */
const LIMIT_RESULT_BUFFER = "SET SESSION max_streaming_buffer_size = '1MB'"
/** After so many slow chunks in a row, a result waits like a long statement. A single one may be due to a busy machine. */
const SLOW_FETCH_COUNT_MAX = 2

/**
 * Called when a statement begins. The function it returns is called when the statement ends, even with an error, and
 * gets the number of returned rows.
 */
export type SqlListener = (sql: string) => (rowCount: number) => void

export type SqlValue = bigint | number | string | boolean

/** Binds the values of a statement and starts it. */
export type StartStatement = (prepared: DuckDBPreparedStatement) => Promise<DuckDBResult>

export class Duckdb {
  readonly memoryBytesMax: number
  readonly threadCount: number
  readonly #options: DuckdbOptions
  readonly #slots: CallSlots
  #instance: Promise<DuckDBInstance> | null = null
  readonly #idle: DuckDBConnection[] = []
  readonly #busy = new Set<DuckDBConnection>()
  #connectingCount = 0
  #idleWaiters: (() => void)[] = []
  #isClosed = false
  /** The key is the signal that ends the query. */
  readonly #listeners = new WeakMap<EndSignal, SqlListener>()

  private constructor(options: DuckdbOptions) {
    this.memoryBytesMax = Math.max(64, Math.floor(options.memoryBytesMax / 2 ** 20)) * 2 ** 20
    this.threadCount = options.threads
    this.#options = options
    this.#slots = new CallSlots(QUERY_CALL_COUNT_MAX)
  }

  /** The first statement loads the library and creates the instance, which takes 0.1 s. */
  static async open(options: DuckdbOptions): Promise<Duckdb> {
    return new Duckdb(options)
  }

  /** Runs one statement and drops its result. */
  async run(sql: string): Promise<void> {
    await this.withPrepared(sql, (prepared) => prepared.run())
  }

  /** The statement is valid until `work` ends. */
  withPrepared<T>(sql: string, work: (prepared: DuckDBPreparedStatement) => T | Promise<T>): Promise<T> {
    return this.#use((connection) =>
      this.#slots.run(async () => {
        const prepared = await connection.prepare(sql)
        try {
          return await work(prepared)
        } finally {
          prepared.destroySync()
        }
      }),
    )
  }

  /**
   * Returns the rows of a query as chunks of columns, with at most 2048 rows each. A chunk is made when it is fetched,
   * so rows that a slow reader has not asked for take no memory. Columns must be BIGINT, TIMESTAMP_NS, UBIGINT, DOUBLE,
   * BOOLEAN or VARCHAR, as in `types`. The arrays are copies that belong to the caller.
   *
   * Throws `query-interrupted` when `signal` aborts, and `limit-exceeded` when the query needs more memory than it may
   * have.
   */
  async *stream(
    sql: string,
    values: readonly SqlValue[],
    types: readonly ColumnType[],
    signal: EndSignal | null,
  ): AsyncGenerator<ColumnChunk> {
    const reader = new ColumnReader(types)
    for await (const chunk of this.chunks(sql, startWith(values), signal)) yield reader.read(chunk)
  }

  /** Adds all rows of a query to the collector, which must have room for them. */
  async collect(sql: string, values: readonly SqlValue[], collector: ColumnCollector): Promise<void> {
    for await (const chunk of this.chunks(sql, startWith(values), null)) collector.add(chunk)
  }

  /**
   * Returns DuckDB's own chunks. The caller must copy what it needs from a chunk before it asks for the next one. `setting` is a
   * SET VARIABLE for the same connection. It runs first, because DuckDB reads variables while it prepares a statement. A
   * connection that has had another `timeZone` than UTC is closed, so that no other statement gets that zone.
   * A statement with a `signal` must only read, because it may be started twice: see call-slots.ts.
   */
  async *chunks(
    sql: string,
    start: StartStatement,
    signal: EndSignal | null,
    setting = '',
    timeZone = 'UTC',
  ): AsyncGenerator<DuckDBDataChunk> {
    if (signal?.aborted) throw interrupted()
    const tellEnd = signal === null ? undefined : this.#listeners.get(signal)?.(sql)
    let rowCount = 0
    const connection = await this.#take().catch((error) => {
      tellEnd?.(0)
      throw this.explain(error)
    })
    const { interrupt, stopInterrupting } = interruptsOf(connection)
    signal?.addEventListener('abort', interrupt)
    let prepared: DuckDBPreparedStatement | undefined
    let result: DuckDBResult | undefined
    let isAtEnd = false
    const closeResult = (): void => {
      // Closing waits for the statement's tasks, on the event loop. Without an interrupt they would run to their end.
      if (result !== undefined && !isAtEnd) connection.interrupt()
      result?.closeSync()
    }
    const begin = async (): Promise<DuckDBDataChunk | null> => {
      // An open result of an earlier start would block the connection.
      closeResult()
      if (timeZone !== 'UTC') await connection.run(`SET SESSION TimeZone = ${quoteString(timeZone)}`)
      if (setting !== '') await connection.run(setting)
      prepared ??= await connection.prepare(sql)
      result = await start(prepared)
      // The start returns at once. The first fetch waits for the work, so it belongs to the trial.
      return await result.fetchChunk()
    }
    try {
      let chunk = await (signal === null ? this.#slots.run(begin) : this.#beginOnTrial(begin, connection, signal))
      let slowFetchCount = 0
      const onLong = (): void => void slowFetchCount++
      while (chunk !== null && chunk.rowCount > 0) {
        rowCount += chunk.rowCount
        yield chunk
        if (signal?.aborted) throw interrupted()
        const countBefore = slowFetchCount
        const isLong = slowFetchCount >= SLOW_FETCH_COUNT_MAX
        chunk = await this.#slots.run(() => result!.fetchChunk(), { signal, isLong, onLong })
        if (slowFetchCount === countBefore) slowFetchCount = 0
      }
      isAtEnd = true
    } catch (error) {
      if (signal?.aborted) throw interrupted(error)
      throw this.#withMemoryAdvice(error, 1)
    } finally {
      signal?.removeEventListener('abort', interrupt)
      stopInterrupting()
      // Otherwise the result keeps its buffers until it is collected.
      closeResult()
      prepared?.destroySync()
      // Closing the connection of a failed statement ends its transaction.
      this.#give(connection, isAtEnd && timeZone === 'UTC')
      tellEnd?.(rowCount)
    }
  }

  async #beginOnTrial(
    begin: () => Promise<DuckDBDataChunk | null>,
    connection: DuckDBConnection,
    signal: EndSignal,
  ): Promise<DuckDBDataChunk | null> {
    const { interrupt, stopInterrupting } = interruptsOf(connection)
    let isPreempted = false
    const preempt = (): void => {
      isPreempted = true
      interrupt()
    }
    try {
      const first = await this.#slots.run(begin, { signal, preempt })
      // An interrupt that came too late for the start would cut the result short.
      if (!isPreempted) return first
    } catch (error) {
      if (!isPreempted) throw error
    } finally {
      stopInterrupting()
    }
    return await this.#slots.run(begin, { signal, isLong: true })
  }

  /** Calls `listener` with each statement that `stream` runs with `signal`, as long as the signal exists. */
  onStatement(signal: EndSignal, listener: SqlListener): void {
    this.#listeners.set(signal, listener)
  }

  /**
   * Gives `work` an appender to the table. The appender calls `pause` every few milliseconds. Afterwards, queries see
   * the rows. All rows are one transaction. Otherwise each flush of the appender would copy its rows once more to
   * commit them, on the event loop. For few rows that takes less time than BEGIN and COMMIT.
   */
  async append(
    table: string,
    types: readonly ColumnType[],
    pause: () => Promise<void>,
    work: (appender: ColumnAppender) => Promise<void>,
    { isOneTransaction = true } = {},
  ): Promise<void> {
    await this.#use((connection) =>
      appendRows({ connection, slots: this.#slots, pause, work, isOneTransaction }, { table, types }),
    )
  }

  /** Like `append`, but to a new table. The table exists with all its rows, or not at all. The caller drops it. */
  async createTable(
    table: string,
    columns: string,
    types: readonly ColumnType[],
    pause: () => Promise<void>,
    work: (appender: ColumnAppender) => Promise<void>,
  ): Promise<void> {
    await this.run(`CREATE TABLE ${table} (${columns})`)
    try {
      await this.append(table, types, pause, work)
    } catch (error) {
      await this.dropTable(table)
      throw error
    }
  }

  /** A drop needs some KiB itself. While other statements hold all memory, it is repeated in the background. */
  async dropTable(table: string): Promise<void> {
    try {
      await this.run(`DROP TABLE IF EXISTS ${table}`)
    } catch (error) {
      if (!isOutOfMemory(error)) throw error
      setTimeout(() => this.dropTable(table).catch(() => {}), DROP_AGAIN_MS).unref()
    }
  }

  /** Turns DuckDB's lack of memory into `limit-exceeded`, with advice for the client. Returns other errors as they are. */
  explain(error: unknown): unknown {
    return this.#withMemoryAdvice(error, 0)
  }

  /** `ownCount`: the connections that the failed statement still has. */
  #withMemoryAdvice(cause: unknown, ownCount: number): unknown {
    if (cause instanceof HyperbyteError || !isOutOfMemory(cause)) return cause
    return new HyperbyteError('limit-exceeded', memoryAdvice(this.#busy.size - ownCount, this.memoryBytesMax), {
      cause,
    })
  }

  /**
   * Waits for running statements; idempotent. New ones cannot begin meanwhile, because closing a connection with a
   * running statement would crash the process.
   */
  async close(): Promise<void> {
    if (this.#isClosed) return
    this.#isClosed = true
    while (this.#busy.size + this.#connectingCount > 0)
      await new Promise<void>((resolve) => this.#idleWaiters.push(resolve))
    for (const connection of this.#idle.splice(0)) connection.closeSync()
    const instance = await this.#instance
    instance?.closeSync()
  }

  /** Closes the connection after a failure. That ends its transaction, also when there is no memory for a ROLLBACK. */
  async #use<T>(work: (connection: DuckDBConnection) => Promise<T>): Promise<T> {
    const connection = await this.#take()
    let isDone = false
    try {
      const result = await work(connection)
      isDone = true
      return result
    } finally {
      this.#give(connection, isDone)
    }
  }

  async #take(): Promise<DuckDBConnection> {
    if (this.#isClosed) throw new HyperbyteError('unavailable', 'the database is closing')
    this.#connectingCount++
    try {
      const connection = this.#idle.pop() ?? (await this.#connect())
      this.#busy.add(connection)
      return connection
    } finally {
      this.#connectingCount--
      this.#wakeIfIdle()
    }
  }

  async #connect(): Promise<DuckDBConnection> {
    this.#instance ??= createInstance(this.#options, this.memoryBytesMax / 2 ** 20).catch((error) => {
      // The next statement tries again.
      this.#instance = null
      throw error
    })
    const instance = await this.#instance
    return await this.#slots.run(async () => {
      const connection = await instance.connect()
      try {
        await connection.run(LIMIT_RESULT_BUFFER)
        return connection
      } catch (error) {
        connection.closeSync()
        throw error
      }
    })
  }

  #give(connection: DuckDBConnection, isReusable: boolean): void {
    this.#busy.delete(connection)
    if (isReusable) this.#idle.push(connection)
    else connection.closeSync()
    this.#wakeIfIdle()
  }

  #wakeIfIdle(): void {
    if (this.#busy.size + this.#connectingCount === 0) for (const wake of this.#idleWaiters.splice(0)) wake()
  }
}

/** The order of the settings matters, because nothing can be set after the last one. */
async function createInstance(options: DuckdbOptions, memoryMib: number): Promise<DuckDBInstance> {
  const directories = [options.dataDir, ...(options.coldDirs ?? [])].flatMap((each) => [each, literalPath(each)])
  const settings = [
    `SET memory_limit = '${memoryMib}MiB'`,
    `SET temp_directory = ${quoteString(options.tempDir)}`,
    ...(options.tempBytesMax === undefined
      ? []
      : [`SET max_temp_directory_size = '${Math.floor(options.tempBytesMax / 2 ** 20)}MiB'`]),
    'SET autoinstall_known_extensions = false',
    'SET autoload_known_extensions = false',
    'SET preserve_insertion_order = true',
    // An integer that is divided by 0 is NULL. Our compilers and users' statements rely on that.
    'SET GLOBAL error_on_division_by_zero = false',
    // Users may write a lambda as `x -> x + 1`.
    "SET GLOBAL lambda_syntax = 'ENABLE_SINGLE_ARROW'",
    // The defaults are those of the machine.
    "SET GLOBAL TimeZone = 'UTC'",
    "SET GLOBAL Calendar = 'gregorian'",
    // DuckDB would keep a copy of all bytes that it has read from files. The system's cache has them already.
    'SET enable_external_file_cache = false',
    // Returns memory to the system seconds after a query, not only with the next large one. Works where DuckDB has
    // its own allocator.
    'SET allocator_background_threads = true',
    // DuckDB gives freed memory back in pieces of 128 and 512 MiB. On a small server that is more than it may use.
    `SET allocator_flush_threshold = '${Math.min(128, Math.ceil(memoryMib / 16))}MiB'`,
    `SET allocator_bulk_deallocation_flush_threshold = '${Math.min(512, Math.ceil(memoryMib / 8))}MiB'`,
    `SET allowed_directories = [${directories.map(quoteString).join(', ')}]`,
    'SET enable_external_access = false',
    "SET allowed_configs = ['TimeZone', 'max_streaming_buffer_size']",
    'SET lock_configuration = true',
  ]
  const instance = await createDuckdb(options.threads, {
    // A statement may hit a bug of DuckDB. By default, all later statements would fail too.
    disable_database_invalidation: 'true',
  })
  try {
    const connection = await instance.connect()
    try {
      for (const setting of settings) await connection.run(setting)
    } finally {
      connection.closeSync()
    }
    return instance
  } catch (error) {
    instance.closeSync()
    throw error
  }
}

/** DuckDB ignores an interrupt between two steps of a statement, so it is repeated until the statement ends. */
function interruptsOf(connection: DuckDBConnection) {
  let again: NodeJS.Timeout | undefined
  return {
    interrupt(): void {
      connection.interrupt()
      again ??= setInterval(() => connection.interrupt(), INTERRUPT_INTERVAL_MS)
    },
    stopInterrupting: (): void => clearInterval(again),
  }
}

/** An appender and a commit have these words behind their own. */
const OUT_OF_MEMORY = /^Out of Memory Error|Failed to \w+: (could not|failed to) (allocate|pin|offload) /

/** Whether a statement failed because it needed more than `memoryBytesMax`. */
function isOutOfMemory(error: unknown): boolean {
  if (!(error instanceof Error)) return false
  return OUT_OF_MEMORY.test(error.message) || isOutOfMemory(error.cause)
}

function startWith(values: readonly SqlValue[]): StartStatement {
  return (prepared) => {
    bindValues(prepared, values)
    return prepared.stream()
  }
}

function bindValues(prepared: DuckDBPreparedStatement, values: readonly SqlValue[]): void {
  for (let i = 0; i < values.length; i++) {
    const value = values[i]
    if (typeof value === 'bigint') {
      if (value > 0x7fff_ffff_ffff_ffffn) prepared.bindUBigInt(i + 1, value)
      else prepared.bindBigInt(i + 1, value)
    } else if (typeof value === 'number') prepared.bindDouble(i + 1, value)
    else if (typeof value === 'boolean') prepared.bindBoolean(i + 1, value)
    else prepared.bindVarchar(i + 1, value)
  }
}

/** Texts are read a row group at a time, however few rows a query asks for. */
const LONG_TEXTS_MIB_MIN = 256

function memoryAdvice(otherCount: number, memoryBytesMax: number): string {
  const lack = 'it needs more memory than the query engine has'
  const texts =
    memoryBytesMax < LONG_TEXTS_MIB_MIN * 2 ** 20 ? ` (strings of many kilobytes need ${LONG_TEXTS_MIB_MIN}m)` : ''
  const raise = `or raise duckdb.memory-limit${texts}`
  if (otherCount === 0) return `${lack}: query a shorter time range or fewer series or fields, ${raise}`
  return `${lack} left next to other queries (see SHOW QUERIES): try again later, query a shorter time range or fewer series or fields, ${raise}`
}

function interrupted(cause?: unknown): HyperbyteError {
  return new HyperbyteError('query-interrupted', 'query interrupted', { cause })
}
