/**
 * The verdict on a server and its cluster. `debug status` and `top` both show it, and their `--check` fails exactly when
 * it has a reason. Notices are worth a look, but the server is healthy with them. Pure.
 */

import { readContinuousQuery } from '../documents/continuous-query-state.js'
import type { VerdictFacts } from '../documents/debug-documents.js'
import { readNodeSample, readRefusalSample } from '../documents/server-sample.js'
import { readViewState } from '../documents/view-state.js'
import { clusterReasons } from './cluster-reasons.js'
import { continuousQueryNotices, continuousQueryReasons } from './continuous-query-findings.js'
import { reasonsOfOthers, type StatusNotice, type StatusReason } from './node-reasons.js'
import { ownReasons, type StatusExpectations } from './own-reasons.js'
import { refusalNotices } from './refusal-notices.js'
import { viewNotices, viewReasons } from './view-findings.js'

export interface Verdict {
  readonly reasons: readonly StatusReason[]
  readonly notices: readonly StatusNotice[]
}

/** `time`: now, in RFC 3339. */
export function judgeServer(
  server: VerdictFacts,
  time: string,
  expected: StatusExpectations = { backupAgeMsMax: null },
): Verdict {
  const { cluster = null, refusal = null } = server
  const ofCluster = cluster === null ? [] : clusterReasons(cluster)
  // What has no other reason: the node has not joined yet, or is behind.
  if (refusal !== null && ofCluster.length === 0) {
    const hint = 'it retries automatically'
    ofCluster.push({ code: 'not_ready', severity: 'critical', node: cluster?.node ?? 0, text: refusal, hint })
  }
  const queries = (server.failed_continuous_queries ?? []).map(readContinuousQuery)
  const views = (server.materialized_views ?? []).map(readViewState)
  const others = cluster?.views.filter(({ node }) => node !== cluster.node) ?? []
  const refusals = [
    ...(server.refusals ?? []).map(readRefusalSample),
    ...others.flatMap((view) => readNodeSample(view.server).refusals),
  ]
  return {
    reasons: [
      ...ofCluster,
      ...ownReasons(server, time, expected),
      ...(cluster === null ? [] : reasonsOfOthers(cluster)),
      ...continuousQueryReasons(queries),
      ...viewReasons(views),
    ],
    notices: [...refusalNotices(refusals), ...continuousQueryNotices(queries, time), ...viewNotices(views)],
  }
}
