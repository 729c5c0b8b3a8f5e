/**
 * The causes for which a server refuses a request. The server log, `/metrics` and the documents of `/api/v1` use these
 * names. Each has a text for people, and a hint that says what to do.
 */

export const REFUSAL_CAUSES = {
  login: {
    text: 'login failed',
    hint: "correct the client's credentials, or set the password: hyperbyte user password NAME",
  },
  privilege: { text: 'privilege missing', hint: 'grant the privilege: hyperbyte user grant NAME' },
  database: { text: 'unknown database', hint: 'correct the name in the client, or run hyperbyte db create NAME' },
  policy: { text: 'unknown retention policy', hint: 'correct the name in the client, or run CREATE RETENTION POLICY' },
  type: { text: 'field type conflict', hint: 'send the type that the field has, or use another field name' },
  retention: {
    text: 'points beyond retention',
    hint: "check the client's clock and its precision parameter, or lengthen the retention policy",
  },
  limit: { text: 'limit exceeded', hint: 'raise the limit, or let the client ask for less' },
  syntax: { text: 'invalid request', hint: 'correct what the client sends' },
  size: { text: 'body too large', hint: 'send smaller batches, or raise http.max-body-size' },
  unsupported: { text: 'unsupported request', hint: 'let the client use /write, /api/v2/write or /query' },
  tls: { text: 'TLS failed', hint: "check the client's URL scheme, CA and TLS version" },
  storage: { text: 'storage failed', hint: 'check the disk: hyperbyte debug health' },
  unavailable: { text: 'server unavailable', hint: 'most clients retry; if this stays, run hyperbyte debug health' },
  internal: { text: 'internal error', hint: 'the server log has the stack trace; please report it' },
} as const satisfies Record<string, { readonly text: string; readonly hint: string }>

export type RefusalCause = keyof typeof REFUSAL_CAUSES

/** `telegraf@10.0.0.5 on demo`. Parts that are '' are left out. */
export function describeClient(client: Readonly<Record<'user' | 'address' | 'database', string>>): string {
  const { user, address, database } = client
  return `${user === '' ? '' : `${user}@`}${address}${database === '' ? '' : ` on ${database}`}`
}
