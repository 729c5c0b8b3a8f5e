/** Calls a function of the C library that takes integers and returns one. It does nothing where the system or Node lacks that. */
export function callLibc(name: string, ...values: bigint[]): void {
  const { emitWarning } = process
  // Node would warn on stderr that its FFI is experimental.
  process.emitWarning = () => {}
  try {
    const signature = { arguments: values.map(() => 'u64' as const), return: 'i32' } as const
    using libc = process.getBuiltinModule('node:ffi').dlopen(null, { [name]: signature })
    libc.functions[name](...values)
  } catch {
    // The callers work without it.
  } finally {
    process.emitWarning = emitWarning
  }
}
