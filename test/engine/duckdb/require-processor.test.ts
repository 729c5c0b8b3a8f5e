import { expect, test } from 'vitest'
import { requireProcessor } from '../../../src/engine/duckdb/require-processor.js'

const withFlags = (flags: string) => `processor\t: 0\nflags\t\t: fpu sse4_2 ${flags}\nvmx flags\t: avx2 bmi2\n`

test.each(['popcnt', 'avx f16c', 'avx2', 'avx2_vnni bmi2'])('a processor with only %s is refused', (flags) => {
  expect(() => requireProcessor(withFlags(flags))).toThrow('DuckDB needs a processor with AVX2 and BMI2')
})

test.each([
  ['x86-64-v3', withFlags('avx2 fma bmi2')],
  ['arm64', 'processor\t: 0\nFeatures\t: fp asimd\n'],
  ['a system without the file', ''],
])('%s passes', (_, cpuInfo) => {
  expect(() => requireProcessor(cpuInfo)).not.toThrow()
})
