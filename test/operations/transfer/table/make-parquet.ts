/** The bytes of Parquet files, from two writers. */

import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DuckDBInstance } from '@duckdb/node-api'
import type { SchemaElement } from 'hyparquet'
import { parquetWriteBuffer } from 'hyparquet-writer'

export type ParquetType = Omit<SchemaElement, 'name'>

/** Name of a column → its type in Parquet's own terms, and its values. */
export function makeParquet(
  columns: Readonly<Record<string, readonly [ParquetType, readonly unknown[]]>>,
  options: Partial<Parameters<typeof parquetWriteBuffer>[0]> = {},
): Buffer {
  const list = Object.entries(columns)
  const schema = list.map(([name, [type]]) => ({ name, repetition_type: 'OPTIONAL' as const, ...type }))
  const columnData = list.map(([name, [, data]]) => ({ name, data: [...data] }))
  const root = { name: 'root', num_children: list.length }
  return Buffer.from(parquetWriteBuffer({ schema: [root, ...schema], columnData, ...options }))
}

/** The answer of a query, as DuckDB writes it. */
export async function selectParquet(select: string): Promise<Buffer> {
  const folder = mkdtempSync(join(tmpdir(), 'hyperbyte-select-parquet-'))
  const instance = await DuckDBInstance.create(':memory:', { threads: '1' })
  try {
    const connection = await instance.connect()
    await connection.run(`COPY (${select}) TO '${folder}/file' (FORMAT parquet)`)
    connection.closeSync()
    return readFileSync(join(folder, 'file'))
  } finally {
    instance.closeSync()
    rmSync(folder, { recursive: true })
  }
}
