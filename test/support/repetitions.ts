/** How often a seeded test repeats, or how large its data is. `npm run test:all` takes the short number, `npm run test:long` the long one. */

export const isLongTest = process.env['HYPERBYTE_TEST'] === 'long'

export function repetitions({ short, long }: { readonly short: number; readonly long: number }): number {
  return isLongTest ? long : short
}

/** The timeout of a test that repeats, from that of its short form. */
export function scaleTimeout(shortMs: number): number {
  return repetitions({ short: shortMs, long: 10 * shortMs })
}
