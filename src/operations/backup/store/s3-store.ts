/**
 * Keeps blobs as objects of an S3 bucket (Amazon's, MinIO's, Ceph's, …). An object appears as a whole when its upload
 * is complete. A large object is uploaded in parts, and a failed upload is aborted, which removes its parts. Requests
 * that fail for a passing reason are tried again.
 */

import { createHash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  AbortMultipartUploadCommand,
  type CompletedPart,
  CompleteMultipartUploadCommand,
  CreateMultipartUploadCommand,
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type S3Client,
  UploadPartCommand,
} from '@aws-sdk/client-s3'
import { type BlobStore, MissingBlobError, type StoredBlob } from './blob-store.js'
import { openS3Client } from './s3-client.js'
import { codeOf, isPassing, isSilence, statusOf, translateError } from './s3-error.js'
import type { S3Settings } from './s3-settings.js'
import { S3Transport } from './s3-transport.js'

export interface S3Options {
  readonly settings: S3Settings
  readonly bucket: string
  /** `backups/hyperbyte`, '' for the whole bucket. */
  readonly prefix: string
  /** For messages: `s3://bucket/prefix`. */
  readonly location: string
  /** Half of the wait before the second try; each wait is twice as long as the one before. */
  readonly retryMs: number
}

/** S3 takes at most 10,000 parts of at least 5 MiB. With this size a file may have 156 GiB. */
const PART_BYTES = 16 * 2 ** 20
const TRY_COUNT_MAX = 4
/** A silent server that has never answered is probably at a wrong address, or behind a firewall. */
const FIRST_SILENCE_COUNT_MAX = 2
/** A download gets new tries after so many bytes. With fewer, a server that stalls after each byte would hold it for days. */
const PROGRESS_BYTES = 2 ** 16

interface ObjectName {
  readonly Bucket: string
  readonly Key: string
}

export class S3Store implements BlobStore {
  readonly location: string
  readonly #bucket: string
  readonly #prefix: string
  readonly #retryMs: number
  readonly #client: S3Client
  readonly #transport: S3Transport
  readonly #endpoint: string
  readonly #bucketUrl: string
  #isStopping = false
  #hasAnswered = false

  private constructor(
    { settings, location, bucket, prefix, retryMs }: S3Options,
    client: S3Client,
    transport: S3Transport,
  ) {
    this.location = location
    this.#bucket = bucket
    this.#retryMs = retryMs
    this.#prefix = prefix === '' ? '' : `${prefix}/`
    this.#client = client
    this.#transport = transport
    this.#endpoint = new URL(settings.endpoint).origin
    this.#bucketUrl = `${settings.endpoint.replace(/\/+$/, '')}/${bucket}`
  }

  static async open(options: S3Options): Promise<S3Store> {
    const transport = new S3Transport(options.settings)
    return new S3Store(options, await openS3Client(options.location, options.settings, transport), transport)
  }

  stopOn(signal: AbortSignal): void {
    if (signal.aborted) this.#stop()
    else signal.addEventListener('abort', this.#stop)
  }

  readonly #stop = (): void => {
    this.#isStopping = true
    this.#transport.stop()
  }

  async size(key: string): Promise<number | null> {
    try {
      const { ContentLength = 0 } = await this.#trying(() => this.#client.send(new HeadObjectCommand(this.#name(key))))
      return ContentLength
    } catch (error) {
      if (statusOf(error) === 404) return null
      throw this.#translate(await this.#explained(key, error))
    }
  }

  /** S3 refuses a HEAD without giving a reason. The same request as GET gets the reason. */
  async #explained(key: string, error: unknown): Promise<unknown> {
    if (statusOf(error) === null) return error
    try {
      for await (const _ of this.#get(key, 0, 1)) break
      return error
    } catch (explained) {
      return statusOf(explained) === statusOf(error) ? explained : error
    }
  }

  /** Reading goes on at the same byte after a connection breaks or stalls. */
  async *read(key: string, range?: { readonly start: number; readonly end: number }): AsyncGenerator<Uint8Array> {
    let start = range?.start ?? 0
    let progressAt = start
    for (let tryCount = 1; range === undefined || start < range.end; tryCount++) {
      try {
        for await (const piece of this.#get(key, start, range?.end)) {
          yield piece
          start += piece.length
          if (start - progressAt >= PROGRESS_BYTES) [tryCount, progressAt] = [1, start]
        }
        return
      } catch (error) {
        // The connection broke behind the last byte, so nothing is left to read.
        if (statusOf(error) === 416 && start > 0) return
        if (statusOf(error) === 404 && codeOf(error) !== 'NoSuchBucket') throw new MissingBlobError(this.location, key)
        if (!(await this.#waitForRetry(error, tryCount))) throw this.#translate(error)
      }
    }
  }

  async write(key: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
    const parts = partsOf(pieces)
    const first = await parts.next()
    const bytes = first.done === true ? new Uint8Array(0) : first.value
    if (bytes.length === PART_BYTES) return await this.#writeParts(key, bytes, parts)
    await this.#sending(() => this.#client.send(new PutObjectCommand({ ...this.#name(key), ...bodyOf(bytes) })))
  }

  fileOf(): null {
    return null
  }

  urlOf(key: string): string {
    return `${this.#bucketUrl}/${(this.#prefix + key).split('/').map(encodeURIComponent).join('/')}`
  }

  async *list(prefix: string): AsyncGenerator<StoredBlob> {
    let token: string | undefined
    do {
      const input = { Bucket: this.#bucket, Prefix: this.#prefix + prefix, ContinuationToken: token }
      const page = await this.#sending(() => this.#client.send(new ListObjectsV2Command(input)))
      // The SDK takes any body for a listing, also an empty one.
      if (Object.keys(page).every((name) => name === '$metadata'))
        throw this.#translate(Object.assign(new Error(), page))
      for (const { Key = '', Size = 0, LastModified } of page.Contents ?? []) {
        yield { key: Key.slice(this.#prefix.length), byteCount: Size, modifiedMs: Number(LastModified) }
      }
      token = page.NextContinuationToken
    } while (token !== undefined && token !== '')
  }

  async remove(key: string): Promise<void> {
    try {
      await this.#trying(() => this.#client.send(new DeleteObjectCommand(this.#name(key))))
    } catch (error) {
      // Amazon answers 204 when there is no such object, some compatible servers 404.
      if (codeOf(error) !== 'NoSuchKey') throw this.#translate(error)
    }
  }

  /** S3 answers an upload only when it is durable. */
  async sync(): Promise<void> {}

  #name(key: string): ObjectName {
    return { Bucket: this.#bucket, Key: this.#prefix + key }
  }

  async *#get(key: string, start: number, end: number | undefined): AsyncGenerator<Uint8Array> {
    const Range = start === 0 && end === undefined ? undefined : `bytes=${start}-${end === undefined ? '' : end - 1}`
    const { Body, $metadata } = await this.#client.send(new GetObjectCommand({ ...this.#name(key), Range }))
    this.#hasAnswered = true
    // A server or a proxy may ignore `Range` and send the whole object.
    let at = $metadata.httpStatusCode === 206 ? start : 0
    for await (const piece of Body as AsyncIterable<Uint8Array>) {
      if (at + piece.length > start) yield piece.subarray(Math.max(0, start - at), (end ?? Infinity) - at)
      at += piece.length
      if (at > (end ?? Infinity)) return
    }
  }

  async #writeParts(key: string, first: Uint8Array, rest: AsyncGenerator<Uint8Array>): Promise<void> {
    const name = this.#name(key)
    const { UploadId } = await this.#sending(() => this.#client.send(new CreateMultipartUploadCommand(name)))
    const upload = { ...name, UploadId }
    const parts: CompletedPart[] = []
    let byteCount = 0
    const add = async (bytes: Uint8Array): Promise<void> => {
      const input = { ...upload, ...bodyOf(bytes), PartNumber: parts.length + 1 }
      const { ETag } = await this.#sending(() => this.#client.send(new UploadPartCommand(input)))
      parts.push({ ETag, PartNumber: input.PartNumber })
      byteCount += bytes.length
    }
    try {
      await add(first)
      for await (const part of rest) await add(part)
      await this.#complete(key, { ...upload, MultipartUpload: { Parts: parts } }, byteCount)
    } catch (error) {
      await this.#client.send(new AbortMultipartUploadCommand(upload)).catch(() => undefined)
      throw error
    }
  }

  /**
   * S3 forgets an upload as soon as it is complete. So when its answer was lost, a second request finds no upload, but
   * the object exists. Keys of large blobs are hashes of their bytes, so comparing the size is enough.
   */
  async #complete(key: string, input: CompleteMultipartUploadCommand['input'], byteCount: number): Promise<void> {
    try {
      await this.#trying(async () => {
        // Joining the parts takes long, so S3 sends status 200 before it knows the result. Only the body tells it.
        const { ETag } = await this.#client.send(new CompleteMultipartUploadCommand(input))
        if (ETag !== undefined) return
        throw Object.assign(new Error('the multipart upload could not be completed'), {
          $metadata: { httpStatusCode: 500 },
        })
      })
    } catch (error) {
      if (codeOf(error) !== 'NoSuchUpload' || (await this.size(key)) !== byteCount) throw this.#translate(error)
    }
  }

  async #sending<T>(send: () => Promise<T>): Promise<T> {
    try {
      return await this.#trying(send)
    } catch (error) {
      throw this.#translate(error)
    }
  }

  async #trying<T>(send: () => Promise<T>): Promise<T> {
    for (let tryCount = 1; ; tryCount++) {
      try {
        const answer = await send()
        this.#hasAnswered = true
        return answer
      } catch (error) {
        if (!(await this.#waitForRetry(error, tryCount))) throw error
      }
    }
  }

  /** False, at once, when the request gets no further try. */
  async #waitForRetry(error: unknown, tryCount: number): Promise<boolean> {
    const tryCountMax = isSilence(error) && !this.#hasAnswered ? FIRST_SILENCE_COUNT_MAX : TRY_COUNT_MAX
    if (this.#isStopping || !isPassing(error) || tryCount >= tryCountMax) return false
    await sleep(this.#retryMs * 2 ** tryCount)
    return true
  }

  #translate(error: unknown): unknown {
    return translateError(error, { location: this.location, bucket: this.#bucket, endpoint: this.#endpoint })
  }
}

/** Buckets with Object Lock require a checksum, and all servers know this one. */
function bodyOf(bytes: Uint8Array) {
  return { Body: bytes, ContentMD5: createHash('md5').update(bytes).digest('base64') }
}

/** Cuts pieces into parts of `PART_BYTES`; only the last may be shorter. */
async function* partsOf(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void, undefined> {
  let part = Buffer.allocUnsafe(PART_BYTES)
  let length = 0
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length; ) {
      const taken = Math.min(PART_BYTES - length, piece.length - at)
      part.set(piece.subarray(at, at + taken), length)
      length += taken
      at += taken
      if (length < PART_BYTES) continue
      yield part
      part = Buffer.allocUnsafe(PART_BYTES)
      length = 0
    }
  }
  if (length > 0) yield part.subarray(0, length)
}
