/** InfluxQL's mathematical functions of one or two numbers. The folding of literals and the operators on columns share them. */

export type MathFunction = keyof typeof FLOAT_FUNCTIONS

export const FLOAT_FUNCTIONS = {
  abs: Math.abs,
  acos: Math.acos,
  asin: Math.asin,
  atan: Math.atan,
  atan2: Math.atan2,
  ceil: Math.ceil,
  cos: Math.cos,
  exp: Math.exp,
  floor: Math.floor,
  ln: Math.log,
  log: (value: number, base: number) => Math.log(value) / Math.log(base),
  log2: Math.log2,
  log10: Math.log10,
  pow: Math.pow,
  round: (value: number) => Math.sign(value) * Math.round(Math.abs(value)),
  sin: Math.sin,
  sqrt: Math.sqrt,
  tan: Math.tan,
} satisfies Record<string, (value: number, second: number) => number>

export function isMathFunction(name: string): name is MathFunction {
  return Object.hasOwn(FLOAT_FUNCTIONS, name)
}

/** These functions return integers for integers, because they can change only the sign. */
const KEEPS_INTEGERS: ReadonlySet<MathFunction> = new Set(['abs', 'ceil', 'floor', 'round'])

export function keepsType(name: MathFunction): boolean {
  return KEEPS_INTEGERS.has(name)
}

/**
 * Computes the function for one pair of numbers. The result may be NaN. `log` without a base, which only a condition
 * can have, gives NaN.
 */
export function mathOf(name: MathFunction, value: number | bigint, second: number | bigint | null): number | bigint {
  if (typeof value === 'bigint' && KEEPS_INTEGERS.has(name)) return name === 'abs' ? absolute(value) : value
  if (second === null && TAKES_TWO.has(name)) return Number.NaN
  const compute: (value: number, second: number) => number = FLOAT_FUNCTIONS[name]
  return compute(Number(value), Number(second ?? 0))
}

export const TAKES_TWO: ReadonlySet<MathFunction> = new Set(['atan2', 'log', 'pow'])

export function absolute(value: bigint): bigint {
  return value < 0n ? -value : value
}
