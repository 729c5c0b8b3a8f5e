/** A small DuckDB without files, for statements about names and types. */

import { Duckdb } from '../duckdb/duckdb.js'
import { describeColumns, inferParameterTypes, openRows } from '../duckdb/user-statement.js'
import type { SqlSandbox } from '../sql.js'
import { toSqlError } from './sql-errors.js'

const MEMORY_BYTES_MAX = 128 * 2 ** 20

export async function openSandbox(setup: readonly string[]): Promise<SqlSandbox> {
  const duckdb = await Duckdb.open({
    dataDir: null,
    tempDir: '',
    memoryBytesMax: MEMORY_BYTES_MAX,
    threads: 1,
    runsUserSql: true,
  })
  const fail = (error: unknown): never => {
    throw toSqlError(duckdb.explain(error))
  }
  try {
    for (const statement of setup) await duckdb.run(statement)
  } catch (error) {
    await duckdb.close()
    throw error
  }
  return {
    describe: async (text, parameters) => {
      const parameterTypes = await inferParameterTypes(duckdb, { text, parameters }).catch(fail)
      return {
        parameterTypes,
        columns: await describeColumns(duckdb, { text, parameters: [] }, parameterTypes, null).catch(fail),
      }
    },
    run: async (text, parameters, signal) => {
      const { columns, next, close } = await openRows(duckdb, { text, parameters }, signal).catch(fail)
      return { columns, warnings: [], next: () => next().catch(fail), close }
    },
    close: () => duckdb.close(),
  }
}
