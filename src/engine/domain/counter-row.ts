/**
 * The server describes each of its own numbers in one row of a table. `/metrics`, the dashboard's sample, `/debug/vars`,
 * `hyperbyte debug metrics` and docs/reference/metrics.md are made from these rows. The key of a row is the number's name in JSON
 * documents.
 */

export interface CounterRow {
  /** A `counter` starts at 0 with the server and only grows; a `gauge` says how much there is now. */
  readonly kind: 'counter' | 'gauge'
  /** Name on `/metrics`, after `hyperbyte_`. */
  readonly metric: string
  readonly text: string
  /** Name in the dashboard's sample where it is not the row's key. */
  readonly sampleKey?: string
  /** Name in `/debug/vars` and SHOW STATS where it is not the row's key. */
  readonly statsKey?: string
}

/** Values of a table of rows, by the keys of its rows. */
export type CounterValues<Rows> = { readonly [Key in keyof Rows]: number | boolean }
