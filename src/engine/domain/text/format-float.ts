/** The shortest digits that read back as the value, without an exponent: Go's `FormatFloat(value, 'f', -1, 64)`. */
export function formatFloat(value: number): string {
  if (value === Number.POSITIVE_INFINITY) return '+Inf'
  if (value === Number.NEGATIVE_INFINITY) return '-Inf'
  if (value < 0 || Object.is(value, -0)) return `-${formatFloat(-value)}`
  const text = String(value)
  if (!text.includes('e')) return text
  const [digits, power] = text.replace('.', '').split('e')
  const exponent = Number(power)
  return exponent < 0 ? `0.${'0'.repeat(-exponent - 1)}${digits}` : digits.padEnd(exponent + 1, '0')
}
