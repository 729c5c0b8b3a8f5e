/** Reads the text of a file or of stdin in pieces. */

import { ClientError } from '../client/client-error.js'
import { openUtf8Input } from '../operations/transfer/open-input.js'
import { fileFailure } from './failure/file-failure.js'

/** `-` is stdin. Unpacks gzip, decodes UTF-16, and removes a byte order mark at the start. */
export async function* readFilePieces(path: string): AsyncGenerator<string> {
  const decoder = new TextDecoder()
  try {
    for await (const piece of openUtf8Input(path).pieces) yield decoder.decode(piece, { stream: true })
    yield decoder.decode()
  } catch (cause) {
    throw cause instanceof ClientError ? cause : fileFailure('read', path, cause)
  }
}

export async function readWholeFile(path: string): Promise<string> {
  let text = ''
  for await (const piece of readFilePieces(path)) text += piece
  return text
}
