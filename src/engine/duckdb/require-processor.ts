/** DuckDB's binary for Linux on x64 is compiled for x86-64-v3. On an older processor, loading it kills the process with SIGILL. */

import { existsSync, readFileSync } from 'node:fs'
import { HyperbyteError } from '../domain/errors.js'

const CPU_INFO = '/proc/cpuinfo'
/** deploy/debian/preinst asks for the same ones. */
const NEEDED_FLAGS = ['avx2', 'bmi2']

/** Throws `unsupported`. Only Linux on x64 has the line `flags`, so other systems pass. */
export function requireProcessor(cpuInfo = existsSync(CPU_INFO) ? readFileSync(CPU_INFO, 'latin1') : ''): void {
  const flags = /^flags\s*:(.*)/m.exec(cpuInfo)?.[1].split(' ')
  if (flags !== undefined && !NEEDED_FLAGS.every((flag) => flags.includes(flag))) throw oldProcessorError()
}

export function oldProcessorError(): HyperbyteError {
  return new HyperbyteError('unsupported', 'DuckDB needs a processor with AVX2 and BMI2, and this one lacks them', {
    hint: 'in a virtual machine, choose the processor type host or x86-64-v3; otherwise use another machine',
  })
}
