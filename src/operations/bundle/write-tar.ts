/** Writes text files as a tar archive. Only their owner may read them after unpacking. */

import { buffer } from 'node:stream/consumers'
import { pack } from 'tar-stream'

export interface TarFile {
  readonly name: string
  readonly content: string
}

export function writeTar(files: readonly TarFile[], modifiedAtMs: number): Promise<Buffer> {
  const tar = pack()
  for (const { name, content } of files) tar.entry({ name, mode: 0o600, mtime: new Date(modifiedAtMs) }, content)
  tar.finalize()
  return buffer(tar)
}
