/** A row of the report: the reference's figure, ours, their ratio, and the target. Lists of values have the reference first and ours last. */

export type Row = { what: string; reference: string; ours: string; ratio: number | undefined; asked: Asked | undefined }
export type Asked = { text: string; isMet: boolean }
type Format = (value: number) => string

/** A rate: the ratio is ours to the reference, and at least `minRatio` is asked for. */
export function faster(what: string, values: number[], format: Format, minRatio: number | undefined): Row {
  const ratio = ratioOf(values.at(-1)!, values[0]!, values.length)
  return { ...figures(what, values, format), ratio, asked: askRatio(ratio, minRatio) }
}

/** A duration: the ratio is the reference to ours, and at least `minRatio` is asked for. */
export function shorter(what: string, values: number[], minRatio: number | undefined): Row {
  const ratio = ratioOf(values[0]!, values.at(-1)!, values.length)
  return { ...figures(what, values, hundredth), ratio, asked: askRatio(ratio, minRatio) }
}

/** A cost: the ratio is the reference to ours, and ours may be at most `limit`. */
export function limited(what: string, values: number[], format: Format, limit?: number): Row {
  const ours = values.at(-1)!
  return {
    ...figures(what, values, format),
    ratio: ratioOf(values[0]!, ours, values.length),
    asked: limit === undefined ? undefined : { text: `<= ${limit}`, isMet: ours <= limit },
  }
}

export function atMost(what: string, value: number, limit: number, format: Format = whole): Row {
  const asked = { text: `<= ${limit}`, isMet: value <= limit }
  return { what, reference: '', ours: format(value), ratio: undefined, asked }
}

export function ratioRow(what: string, ratio: number, minRatio: number): Row {
  return { what, reference: '', ours: '', ratio, asked: askRatio(ratio, minRatio) }
}

export function figures(what: string, values: number[], format: Format): Omit<Row, 'ratio' | 'asked'> {
  return { what, reference: values.length > 1 ? format(values[0]!) : '', ours: format(values.at(-1)!) }
}

export function ratioOf(numerator: number, denominator: number, serverCount: number): number | undefined {
  return serverCount < 2 || denominator === 0 ? undefined : numerator / denominator
}

export function askRate(value: number, min: number): Asked {
  return { text: `>= ${rate(min)}`, isMet: value >= min }
}

function askRatio(ratio: number | undefined, minRatio: number | undefined): Asked | undefined {
  if (minRatio === undefined || ratio === undefined) return undefined
  return { text: `>= ${minRatio}x`, isMet: ratio >= minRatio }
}

export const rate: Format = (value) => Math.round(value).toLocaleString('en-US')
export const whole: Format = (value) => value.toFixed(0)
export const tenth: Format = (value) => value.toFixed(1)
export const hundredth: Format = (value) => value.toFixed(2)
export const mebibytes: Format = (bytes) => whole(bytes / 2 ** 20)
export const percent: Format = (share) => `${whole(100 * share)} %`
