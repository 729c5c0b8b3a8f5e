/**
 * Exponential moving average, which most indicators use. Each value moves the average by its weight. For the first
 * `period` values, the weight is that of a period as long as the values so far, or the average is their plain mean.
 */

/**
 * How an average starts. `exponential` weighs the first values as if the period were as long as the values so far.
 * `simple` takes their mean. `none` means no smoothing, so there is nothing to start.
 */
export type Warmup = 'exponential' | 'simple' | 'none'

export interface Indicator {
  readonly warmCount: number
  /** The result may be NaN or infinite. */
  next(value: number): number
}

export interface AverageSpec {
  readonly period: number
  readonly warmup: Warmup
  /** The weight of a value when the average is warm, usually 2 / (period + 1). */
  readonly weight: number
}

export function averageOf(period: number, warmup: Warmup): AverageSpec {
  return { period, warmup, weight: 2 / (period + 1) }
}

/** Wilder's average, over the `period` changes between `period + 1` values. */
export function wilderAverageOf(period: number, warmup: Warmup): AverageSpec {
  return { period: period + 1, warmup, weight: 1 / period }
}

export class ExponentialAverage {
  readonly warmCount: number
  readonly #spec: AverageSpec
  #average = 0
  /** The number of values so far, up to the period. */
  #count = 0

  constructor(spec: AverageSpec) {
    this.#spec = spec
    this.warmCount = spec.period - 1
  }

  get isWarm(): boolean {
    return this.#count === this.#spec.period
  }

  /** Whether results are useful before the average is warm. */
  get isUsableCold(): boolean {
    return this.#spec.warmup === 'exponential'
  }

  next(value: number): number {
    const seen = this.#count
    if (seen === 0) this.#average = value
    else if (this.isWarm) this.#average += (value - this.#average) * this.#spec.weight
    else if (this.isUsableCold) this.#average += (value - this.#average) * (2 / (seen + 2))
    else this.#average = (this.#average * seen + value) / (seen + 1)
    if (!this.isWarm) this.#count++
    return this.#average
  }
}
