/** The vertical axis. Its ticks are round numbers, and each lies in the middle of a row. */

export interface ValueAxis {
  /** One for each row, from the bottom; '' between ticks. */
  readonly labels: readonly string[]
  rowOf(value: number): number
}

const PREFIXES = ['', 'k', 'M', 'G', 'T', 'P', 'E']
/** Other units may have a prefix already, so it stays with the number: `12k kWh`. */
const BASE_UNIT = /^(B|bit|W|Wh|V|A|Hz|Pa|J)(\/s)?$/
/** Keeps differences and steps finite. */
const VALUE_MAX = 1e306

export function valueAxis(
  span: { readonly min: number; readonly max: number },
  rowCountMax: number,
  unit: string,
): ValueAxis {
  const clamp = (value: number): number => Math.max(-VALUE_MAX, Math.min(VALUE_MAX, value))
  const [min, max] = [span.min, span.max].map(clamp)
  const isFlat = max - min <= Math.abs(max) * 1e-12 + 1 / VALUE_MAX
  const margin = isFlat ? 10 ** Math.floor(Math.log10(Math.abs(max) > 1e-290 ? Math.abs(max) / 10 : 1)) : 0
  const { first, count, step, rowsPerStep } = chooseSteps(min - margin, max + margin, rowCountMax)
  const largest = Math.max(Math.abs(first), Math.abs(first + count)) * step
  const labels = Array.from({ length: count * rowsPerStep + 1 }, (_, row) =>
    row % rowsPerStep === 0 ? printValue((first + row / rowsPerStep) * step, step / 10, largest, unit) : '',
  )
  return {
    labels,
    rowOf: (value) => (clamp(value) / step - first) * rowsPerStep,
  }
}

/** Prints a value of a series with enough digits to show a hundredth of its range. */
export function printFigure(
  value: number,
  { min, max }: { readonly min: number; readonly max: number },
  unit: string,
): string {
  const size = Math.abs(value)
  return printValue(value, max > min ? Math.min(max - min, size) / 100 : size / 1e6, size, unit)
}

/** Takes the step that gives the values the most rows. */
function chooseSteps(min: number, max: number, rowCountMax: number) {
  const power = 10 ** (Math.floor(Math.log10(max - min)) - 1)
  const choices = [100, 50, 25, 20, 10, 5, 2.5, 2, 1].map((factor) => {
    const step = factor * power
    const first = Math.floor(min / step + 1e-9)
    const count = Math.ceil(max / step - 1e-9) - first
    return { first, count, step, rowsPerStep: Math.floor((rowCountMax - 1) / count) }
  })
  const worthOf = ({ count, step, rowsPerStep }: (typeof choices)[number]): number =>
    rowsPerStep < 2 ? 0 : ((count < 3 ? 0.7 : 1) * rowsPerStep * power) / step
  return choices.reduce((best, each) => (worthOf(each) > worthOf(best) ? each : best))
}

/** `size` decides the prefix. */
function printValue(value: number, precision: number, size: number, unit: string): string {
  const digitCount =
    value === 0 ? 1 : Math.floor(Math.log10(Math.abs(value))) - Math.floor(Math.log10(precision) + 1e-9) + 1
  const power = size < 10_000 || size >= 1e21 || value === 0 ? 0 : Math.floor(Math.log10(size) / 3)
  const scaled = value / 1000 ** power
  const wholeCount = size >= 1e21 ? 1 : String(Math.trunc(Math.abs(scaled))).length
  const digits = scaled.toPrecision(Math.min(15, Math.max(wholeCount, digitCount)))
  const suffix = BASE_UNIT.test(unit) ? ` ${PREFIXES[power]}${unit}` : `${PREFIXES[power]} ${unit}`
  return `${Number.isFinite(Number(digits)) ? Number(digits) : digits}${suffix}`.trimEnd()
}
