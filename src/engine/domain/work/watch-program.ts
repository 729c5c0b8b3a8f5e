import { statSync } from 'node:fs'

/** Returns a function that tells whether the file exists, and no upgrade has replaced it since this call. */
export function watchProgram(file: URL): () => boolean {
  const readTimeMs = (): number | undefined => statSync(file, { throwIfNoEntry: false })?.mtimeMs
  const firstMs = readTimeMs()
  return () => firstMs !== undefined && readTimeMs() === firstMs
}
