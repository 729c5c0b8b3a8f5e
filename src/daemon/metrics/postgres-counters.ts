/** The counters of the PostgreSQL listener, one row each. Only `/metrics` shows them. */

export const POSTGRES_COUNTERS = {
  sessionCount: { metric: 'postgres_sessions_total', text: 'Successful logins.' },
  activeSessionCount: {
    metric: 'postgres_sessions_active',
    text: 'Open sessions; postgres.max-connections limits them.',
  },
  authFailureCount: { metric: 'postgres_auth_failures_total', text: 'Logins refused with SQLSTATE 28P01.' },
  statementCount: { metric: 'postgres_statements_total', text: 'Statements, including BEGIN, SET and FETCH.' },
  errorCount: { metric: 'postgres_errors_total', text: 'Errors sent to clients.' },
  sentBytes: { metric: 'postgres_sent_bytes_total', text: 'Bytes sent to clients, before encryption.' },
  certificateEndSeconds: {
    metric: 'postgres_certificate_end_timestamp_seconds',
    text: 'When the certificate expires; 0 without TLS.',
  },
}

export type PostgresCounts = Record<keyof typeof POSTGRES_COUNTERS, number>
