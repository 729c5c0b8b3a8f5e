/** Appends columns to a table of DuckDB. */

import type { DuckDBConnection } from '@duckdb/node-api'
import type { ColumnType } from '../domain/columns/column.js'
import type { CallSlots } from './call-slots.js'
import { ColumnAppender, PartAppender } from './column-appender.js'
import { SQL_TYPE } from './sql-type.js'

/** The most columns that DuckDB gets at once. They take about 10 ms of the event loop. */
const PART_COLUMNS_MAX = 256

interface Appending {
  readonly connection: DuckDBConnection
  readonly slots: CallSlots
  readonly isOneTransaction: boolean
  readonly pause: () => Promise<void>
  readonly work: (appender: ColumnAppender) => Promise<void>
}

interface TablePart {
  readonly table: string
  readonly types: readonly ColumnType[]
}

export async function appendRows(appending: Appending, whole: TablePart): Promise<void> {
  if (appending.isOneTransaction) await run(appending, 'BEGIN')
  if (whole.types.length <= PART_COLUMNS_MAX) await appendTo(appending, [whole])
  else await appendInParts(appending, whole)
  if (appending.isOneTransaction) await run(appending, 'COMMIT')
}

function run({ connection, slots }: Appending, sql: string): Promise<unknown> {
  return slots.run(() => connection.run(sql))
}

async function appendTo({ connection, pause, work }: Appending, tables: readonly TablePart[]): Promise<void> {
  const parts: PartAppender[] = []
  try {
    for (const { table, types } of tables) parts.push(new PartAppender(await connection.createAppender(table), types))
    const appender = new ColumnAppender(parts, pause)
    await work(appender)
    await appender.flush()
  } catch (error) {
    for (const part of parts) part.discard()
    throw error
  }
  for (const part of parts) part.close()
}

/** Appends to several tables with fewer columns. DuckDB then joins them side by side on a thread of its own. */
async function appendInParts(appending: Appending, { table, types }: TablePart): Promise<void> {
  const parts: TablePart[] = []
  for (let from = 0; from < types.length; from += PART_COLUMNS_MAX) {
    const part = { table: `${table}_part${parts.length}`, types: types.slice(from, from + PART_COLUMNS_MAX) }
    const columns = part.types.map((type, i) => `c${from + i} ${SQL_TYPE[type]}`)
    await run(appending, `CREATE TABLE ${part.table} (${columns.join(', ')})`)
    parts.push(part)
  }
  await appendTo(appending, parts)
  const names = parts.map((part) => part.table)
  await run(appending, `INSERT INTO ${table} SELECT * FROM ${names.join(' POSITIONAL JOIN ')}`)
  for (const name of names) await run(appending, `DROP TABLE ${name}`)
}
