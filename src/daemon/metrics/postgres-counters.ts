/** The counters of the PostgreSQL listener, one row each. Only `/metrics` shows them. */

import type { CounterRow } from '../../engine/index.js'

export const POSTGRES_COUNTERS = {
  sessionCount: { kind: 'counter', unit: 'sessions', metric: 'postgres_sessions_total', text: 'Successful logins.' },
  activeSessionCount: {
    kind: 'gauge',
    unit: 'sessions',
    metric: 'postgres_sessions_active',
    text: 'Open sessions; postgres.max-connections limits them.',
  },
  authFailureCount: {
    kind: 'counter',
    unit: 'logins',
    metric: 'postgres_auth_failures_total',
    text: 'Logins refused with SQLSTATE 28P01.',
  },
  statementCount: {
    kind: 'counter',
    unit: 'statements',
    metric: 'postgres_statements_total',
    text: 'Statements, including BEGIN, SET and FETCH.',
  },
  errorCount: { kind: 'counter', unit: 'errors', metric: 'postgres_errors_total', text: 'Errors sent to clients.' },
  sentBytes: {
    kind: 'counter',
    unit: 'bytes',
    metric: 'postgres_sent_bytes_total',
    text: 'Bytes sent to clients, before encryption.',
  },
  certificateEndSeconds: {
    kind: 'gauge',
    unit: 'seconds since 1970',
    metric: 'postgres_certificate_end_timestamp_seconds',
    text: 'When the certificate expires; 0 without TLS.',
  },
} as const satisfies Record<string, CounterRow>

export type PostgresCounts = Record<keyof typeof POSTGRES_COUNTERS, number>
