/** The part of `debug status` about ClickHouse. */

import { readClickHouseSample } from '../../client/documents/clickhouse-sample.js'
import { formatBytes } from '../progress/format-quantity.js'
import { textColumns } from './text-columns.js'

export function renderClickHouse(document: unknown): string {
  const { database, insertCount, failedInsertCount, valueCount, servers } = readClickHouseSample(document)
  const rows = servers.map(({ url, fault, shard, version, partCount, byteCount, freeBytes }) => {
    const sizes = [String(partCount), formatBytes(byteCount), formatBytes(freeBytes)]
    return [
      url,
      String(shard || '–'),
      fault === null ? 'up' : 'away',
      version,
      ...sizes.map((size) => (fault === null ? size : '–')),
    ]
  })
  return [
    textColumns(['CLICKHOUSE', '#SHARD', 'STATE', 'VERSION', '#PARTS', '#SIZE', '#DISK FREE'], rows),
    `database ${database}; this node has made ${insertCount} inserts of ${valueCount} values, and ${failedInsertCount} have failed`,
  ].join('\n')
}
