/**
 * How many rows a page has. A query about a short range decodes one page of each column, so pages are small. But each page costs
 * about 100 bytes for its header, its index entry and the tables of its compression. So values that compress well get longer pages.
 */

/** All pages begin at multiples of this many rows. */
export const PAGE_ROWS_MIN = 1024
/** After compression. */
const PAGE_BYTES = 2048
/** A page has at most this many times the rows of the unit in which it grows. */
const UNITS_MAX = 4
/** A sparse column gets longer pages still. */
export const PAGE_VALUES_MIN = 256

/**
 * Returns a multiple of `unitRows`, from the size that earlier rows have had. A reader of any page also decodes the dictionary, so
 * a smaller page than that would gain little.
 */
export function pageRowsOf(unitRows: number, rowBytes: number, dictionaryBytes = 0): number {
  const unitCount = Math.ceil(Math.max(PAGE_BYTES, dictionaryBytes) / (unitRows * rowBytes))
  return unitRows * Math.min(UNITS_MAX, unitCount)
}
