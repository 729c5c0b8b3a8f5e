/**
 * Spark, Hive and pandas write one table as many files: `readings/site=north/part-0.parquet`. The folder names the table,
 * and each folder `key=value` gives a column that the files below it lack. Pure.
 */

import { basename, dirname, sep } from 'node:path'
import { unescape as decodePercents } from 'node:querystring'

/** `part-0`, `data_0`, a UUID or a hash: names that say nothing about the rows. */
const PART = /^(?:part[-.]\d|data_\d+\.|[\da-f-]{32})/
const NUMBERED_PART = /^(?:data|[\d_]+)(?:\.|$)/
const PARTITION = /^([^=]+)=(.*)$/
const NO_VALUE = ['__HIVE_DEFAULT_PARTITION__', 'NULL', '']

/** The name of the data set that the file is a part of; null when the file stands for itself. */
export function dataSetOf(path: string): string | null {
  const folders = dirname(path).split(sep)
  const name = basename(path)
  const isPart = PART.test(name) || (NUMBERED_PART.test(name) && PARTITION.test(folders.at(-1)!))
  const folder = isPart ? folders.findLast((one) => !PARTITION.test(one)) : undefined
  return folder?.replace(/\.parquet$/, '') || null
}

/** Column → its value in all rows of the file; null = no value. */
export function partitionsOf(path: string): ReadonlyMap<string, string | null> {
  const pairs = dirname(path)
    .split(sep)
    .flatMap((folder) => {
      const [, key, value] = PARTITION.exec(folder) ?? []
      return key === undefined
        ? []
        : [[decodePercents(key), NO_VALUE.includes(value) ? null : decodePercents(value)] as const]
    })
  return new Map(pairs)
}
