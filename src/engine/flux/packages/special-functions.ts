/** The error, gamma and Bessel functions, which JavaScript lacks. They are accurate to about 12 digits. */

const { PI, abs, cos, exp, log, sin, sqrt } = Math
const INFINITY = Number.POSITIVE_INFINITY
const EULER_GAMMA = 0.5772156649015329

/** By a series without cancellation. */
export function erf(x: number): number {
  if (abs(x) >= 2) return Math.sign(x) * (1 - erfc(abs(x)))
  let sum = 0
  for (let k = 1, term = x; k < 50; term *= (2 * x * x) / (2 * k++ + 1)) sum += term
  return (2 / sqrt(PI)) * exp(-x * x) * sum
}

/** By Laplace's continued fraction. */
export function erfc(x: number): number {
  if (!(x >= 2)) return 1 - erf(x)
  let fraction = x
  for (let k = 100; k > 0; k--) fraction = x + k / 2 / fraction
  return exp(-x * x) / sqrt(PI) / fraction
}

/** By Newton's method, which approaches the root from below because erf is concave. */
export function erfinv(y: number): number {
  if (y < 0) return -erfinv(-y)
  if (!(y < 1)) return y === 1 ? INFINITY : Number.NaN
  for (let x = 0; ;) {
    const change = (y < 0.5 ? y - erf(x) : erfc(x) - (1 - y)) * (sqrt(PI) / 2) * exp(x * x)
    x += change
    if (change <= 1e-12 * x) return x
  }
}

export function gamma(x: number): number {
  if (x === 0) return 1 / x
  if (x < 0) return x === Math.floor(x) ? Number.NaN : PI / (sin(PI * (x % 2)) * gamma(1 - x))
  if (!Number.isInteger(x) || x > 171) return exp(logGamma(x))
  let product = 1
  for (let factor = 2; factor < x; factor++) product *= factor
  return product
}

/** The logarithm of the absolute value, by Stirling's series. */
export function logGamma(x: number): number {
  if (!Number.isFinite(x)) return x
  if (x <= 0) return Number.isInteger(x) ? INFINITY : log(PI / abs(sin(PI * (x % 2)))) - logGamma(1 - x)
  if (x === 1 || x === 2) return 0
  let product = 1
  for (; x < 15; x++) product *= x
  const series = [1 / 1188, -1 / 1680, 1 / 1260, -1 / 360, 1 / 12].reduce((sum, factor) => sum / (x * x) + factor) / x
  return (x - 0.5) * log(x) - x + log(2 * PI) / 2 + series - log(product)
}

/** From here on, Hankel's expansion reaches full precision. */
const ASYMPTOTIC_MIN = 25
/** Below this, the first term of each series is enough. */
const TINY = 1e-9

export function besselJ(n: number, x: number): number {
  if (n < 0 || x < 0) return (n < 0 === x < 0 ? 1 : (-1) ** n) * besselJ(abs(n), abs(x))
  if (!Number.isFinite(x)) return 1 / x
  if (x < TINY) return (x / 2) ** n / gamma(n + 1)
  return x > ASYMPTOTIC_MIN && x > n ? recurUp(hankel(0, x).j, hankel(1, x).j, n, x) : miller(n, x)[n]
}

/** For small arguments by Neumann's series. */
export function besselY(n: number, x: number): number {
  if (n < 0) return (-1) ** n * besselY(-n, x)
  if (!(x > 0)) return x === 0 ? -INFINITY : Number.NaN
  if (x > ASYMPTOTIC_MIN) return x === INFINITY ? 0 : recurUp(hankel(0, x).y, hankel(1, x).y, n, x)
  const j = x < TINY ? [1, x / 2] : miller(1, x)
  let y0 = (log(x / 2) + EULER_GAMMA) * j[0]
  let y1 = (log(x / 2) + EULER_GAMMA) * j[1] - j[0] / x
  for (let k = 1; 2 * k + 1 < j.length; k++) {
    y0 -= (2 * (-1) ** k * j[2 * k]) / k
    y1 += ((-1) ** k * (j[2 * k - 1] - j[2 * k + 1])) / k
  }
  return (2 / PI) * recurUp(y0, y1, n, x)
}

function recurUp(value: number, next: number, n: number, x: number): number {
  for (let k = 1; k <= n && Number.isFinite(value); k++) [value, next] = [next, ((2 * k) / x) * next - value]
  return value
}

/** J of all orders up to beyond `n`, by Miller's backward recurrence on their ratios. */
function miller(n: number, x: number): Float64Array {
  const values = new Float64Array(2 * Math.ceil(Math.max(n, x)) + 40)
  for (let k = values.length - 2; k > 0; k--) values[k] = 1 / ((2 * k) / x - values[k + 1] || Number.EPSILON)
  values[0] = 1
  let sum = 1
  for (let k = 1; k < values.length; k++) {
    values[k] *= values[k - 1]
    if (k % 2 === 0) sum += 2 * values[k]
  }
  return values.map((value) => value / sum)
}

function hankel(order: 0 | 1, x: number): { j: number; y: number } {
  const sums = [0, 0]
  for (let k = 0, term = 1; k < 30; k++) {
    sums[k % 2] += k % 4 < 2 ? term : -term
    term *= (4 * order - (2 * k + 1) ** 2) / (8 * x * (k + 1))
  }
  const [p, q] = sums.map((sum) => sum / sqrt(PI * x))
  const [cosine, sine] = order === 0 ? [sin(x) + cos(x), sin(x) - cos(x)] : [sin(x) - cos(x), -sin(x) - cos(x)]
  return { j: p * cosine - q * sine, y: p * sine + q * cosine }
}
