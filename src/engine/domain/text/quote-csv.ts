/** Quotes a cell of CSV when it needs that. */

/** RFC 4180. */
export const quoteCsv = csvQuoter(/[",\r\n]/)

/** Go's encoding/csv, which InfluxDB and its shell use, also quotes `\.` and a leading space. */
export const quoteGoCsv = csvQuoter(/[",\r\n]|^[\s\u0085]|^\\\.$/)

/** Returns a function that quotes the cells which match `special`. */
export function csvQuoter(special: RegExp): (text: string) => string {
  return (text) => (special.test(text) ? `"${text.replaceAll('"', '""')}"` : text)
}
