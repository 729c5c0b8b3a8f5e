/** The metrics of a node whose rows are in ClickHouse, on `/metrics` only. Those of a server are absent while it is away. */

import type { ClickHouseSample, ClickHouseServerSample } from '../../client/documents/clickhouse-sample.js'
import type { LabelledMetric } from './labelled-metrics.js'

export const CLICKHOUSE_METRICS: Readonly<Record<string, LabelledMetric>> = {
  clickhouse_up: ofNode('1 when each shard responds; 0 while writes and queries fail.', (node) =>
    Number(node.fault === null),
  ),
  clickhouse_inserts_total: ofNode('Inserts of this node.', (node) => node.insertCount),
  clickhouse_failed_inserts_total: ofNode('Inserts that failed.', (node) => node.failedInsertCount),
  clickhouse_insert_seconds_total: ofNode('Time that the inserts took.', (node) => node.insertSeconds),
  clickhouse_inserted_values_total: ofNode('Field values inserted.', (node) => node.valueCount),
  clickhouse_waiting_bytes: ofNode('Memory of the points that wait for an insert.', (node) => node.waitingBytes),
  clickhouse_server_up: {
    labels: ['server'],
    text: '1 when the server responds, has the tables, and is neither read-only nor behind.',
    read: ({ clickhouse }) => clickhouse?.servers.map(({ url, fault }) => [[url], Number(fault === null)]) ?? [],
  },
  clickhouse_server_parts: ofServer('Active parts of the table of points.', 'partCount'),
  clickhouse_server_bytes: ofServer('Size of these parts.', 'byteCount'),
  clickhouse_server_partition_parts: ofServer('Active parts of the fullest partition.', 'partitionPartCount'),
  clickhouse_server_values: ofServer('Values in them, with overwritten ones until a merge.', 'valueCount'),
  clickhouse_server_free_bytes: ofServer('Free space on its fullest disk.', 'freeBytes'),
}

function ofNode(text: string, read: (node: ClickHouseSample) => number): LabelledMetric {
  return {
    labels: ['database'],
    text,
    read: ({ clickhouse }) => (clickhouse ? [[[clickhouse.database], read(clickhouse)]] : []),
  }
}

function ofServer(text: string, key: keyof ClickHouseServerSample & `${string}${'Count' | 'Bytes'}`): LabelledMetric {
  return {
    labels: ['server', 'shard'],
    text,
    read: ({ clickhouse }) =>
      (clickhouse?.servers ?? [])
        .filter(({ fault }) => fault === null)
        .map((server) => [[server.url, String(server.shard)], server[key]]),
  }
}
