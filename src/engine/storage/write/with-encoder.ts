/**
 * Chooses where a flush or a merge is encoded: a small one on the event loop, in steps, and a large one in a thread. Both places run the
 * same code, and write the same bytes.
 */

import { finishWith } from '../../domain/work/steps.js'
import type { WrittenFile } from '../../parquet/encode/parquet-encoder.js'
import { openCodecs } from '../../parquet/open-codecs.js'
import { encodeMerge, type MergeJob } from './encode-merge.js'
import { type EncodedFile, encodeRows, type TableRows } from './encode-rows.js'
import type { WriteContext } from './files-writer.js'
import { canLeaseThread, leaseThread, type WriterThread } from './lease-thread.js'

/** Less takes the event loop a few milliseconds, and a thread takes about fifty to start. */
export const THREAD_BYTES_MIN = 2 ** 20

export interface Encoder {
  /** Resolves when the next table may begin. `files` is resolved later. */
  beginRows(rows: TableRows): Promise<{ readonly files: Promise<EncodedFile[]> }>
  /** Gives the file to the context's `newFiles`, unless no row remains. */
  merge(job: MergeJob, file: string): Promise<WrittenFile | null>
}

/** `byteCount`: of the rows before compression. */
export async function withEncoder<T>(
  context: WriteContext,
  byteCount: number,
  work: (encoder: Encoder) => Promise<T>,
): Promise<T> {
  if (byteCount < context.threadBytesMin || !canLeaseThread()) return await work(await encoderHere(context))
  return await leaseThread(context, (thread) => work(encoderIn(thread, context)))
}

async function encoderHere({ compression, isHurried, pause, newFiles }: WriteContext): Promise<Encoder> {
  const options = { codecs: await openCodecs(), compression, isHurried }
  return {
    beginRows: async (rows) => ({ files: Promise.resolve(await finishWith(encodeRows(rows, options), pause)) }),
    async merge(job, file) {
      const pieces: Uint8Array[] = []
      const steps = encodeMerge(job, options, (piece) => pieces.push(Buffer.from(piece)))
      const written = await finishWith(steps, pause)
      if (written !== null) await newFiles.placeBytes(file, pieces)
      return written
    },
  }
}

function encoderIn(thread: WriterThread, { compression, pause, newFiles }: WriteContext): Encoder {
  return {
    async beginRows({ chunks, ...rows }) {
      for (const { firstRow, rowCount, series, timeHalves, shapeOfRow, starts, words } of chunks) {
        thread.send({ firstRow, rowCount, series, timeHalves, shapeOfRow, starts, words })
        await pause()
      }
      const files = thread.run<EncodedFile[]>({ kind: 'rows', rows, compression })
      // After another error, nobody waits for them.
      files.catch(() => {})
      return { files }
    },
    async merge(job, file) {
      let written: WrittenFile | null = null
      await newFiles.place(file, async (target) => {
        written = await thread.run<WrittenFile | null>({ kind: 'merge', job, target, compression })
        return written !== null
      })
      return written
    },
  }
}
