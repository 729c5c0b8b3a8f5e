/**
 * Checks that a repository holds what was written. Each backup goes through four stages, like those of pg_verifybackup. A
 * stage looks only at what passed the one before:
 *
 *   1 manifest    its checksum, and that it belongs to the backup
 *   2 files       every blob it names is there, with the right size
 *   3 hashes      SHA-256 of every blob, or of a share of them
 *   4 content     the registry decodes and names the same files; the WAL has no gap up to its end; the footer of every
 *                 Parquet file can be read and tells as many rows as the manifest
 *
 * A backup that another program wrote has no hashes, so it goes through the first two stages only.
 *
 * The check changes nothing in the repository except for the note of its outcome beside each backup.
 */

import { createHash } from 'node:crypto'
import { ClientError } from '../../client/client-error.ts'
import { counted } from '../../client/text/format-number.ts'
import { eachAtOnce } from '../../engine/client.ts'
import { decodeRegistry, fileEntryOf, HyperbyteError, pushAll } from '../../engine/index.ts'
import { type ArchiveReport, verifyArchive } from './archive/verify-archive.ts'
import { BackupError } from './backup-error.ts'
import { contentOf } from './content-of.ts'
import { LogReader, wholeRecords } from './log-records.ts'
import { FileTail, readFooter } from './parquet-footer.ts'
import { blobsOf, type Manifest, type ManifestFile } from './repository/manifest.ts'
import { Repository } from './repository/repository.ts'
import { RepositoryLock } from './repository/repository-lock.ts'
import type { SegmentedBlob } from './repository/segmented-blob.ts'
import { readSegments } from './repository/segments.ts'
import { findBackup } from './show-backup.ts'
import { suspectBlobs } from './suspect-blobs.ts'
import type { VerifyFault, VerifyOptions, VerifyStage } from './verify-options.ts'

export interface BackupReport {
  readonly id: string
  readonly faults: readonly VerifyFault[]
  readonly files: number
  readonly checkedBytes: number
  /** Present when another program wrote its files, so that only their sizes were checked. */
  readonly writer?: string
}

export interface VerifyOutcome {
  readonly sets: readonly BackupReport[]
  /** Null when there is none, or only one backup was checked. */
  readonly archive: ArchiveReport | null
  /** Damaged blobs that belong to no backup. */
  readonly faults: readonly VerifyFault[]
}

export async function verifyRepository(options: VerifyOptions): Promise<VerifyOutcome> {
  const { store, waitLockMs, pace } = options
  store.stopOn?.(pace.signal)
  const repository = await Repository.open(store)
  await using _lock = await RepositoryLock.take(store, { mode: 'read', waitMs: waitLockMs, signal: pace.signal })
  return await new Verification(options, repository).run()
}

class Verification {
  readonly #options: VerifyOptions
  readonly #repository: Repository
  /** SHA-256 → what is wrong with the blob, or null. Backups share blobs, and each is checked once. */
  readonly #known = new Map<string, { stage: VerifyStage; reason: string } | null>()
  /** SHA-256 → number of rows in the file's footer, or what is wrong with the footer. */
  readonly #footers = new Map<string, { readonly rowCount: number } | { readonly reason: string }>()
  #sizes: ReadonlyMap<string, number> = new Map()
  /** Blobs that were damaged in the last check. */
  #suspects: ReadonlySet<string> = new Set()

  constructor(options: VerifyOptions, repository: Repository) {
    this.#options = options
    this.#repository = repository
  }

  async run(): Promise<VerifyOutcome> {
    const { setId, pace } = this.#options
    const ids =
      setId === null
        ? (await this.#repository.completeBackups()).map(({ id }) => id)
        : [(await findBackup(this.#repository, setId)).id]
    // List blobs after backups: the blobs of a backup are written before its manifest, so the list has them all.
    pace.begin('list', null, 0)
    this.#sizes = await this.#repository.blobSizes()
    this.#suspects = await suspectBlobs(this.#repository, ids)
    const sets: BackupReport[] = []
    for (const id of ids) {
      pace.signal.throwIfAborted()
      sets.push(await this.#verifyBackup(id))
    }
    if (setId !== null) return { sets, archive: null, faults: [] }
    return { sets, archive: await verifyArchive(this.#repository, this.#options), faults: await this.#strayFaults() }
  }

  async #verifyBackup(id: string): Promise<BackupReport> {
    let manifest: Manifest
    try {
      manifest = await this.#repository.manifest(id)
    } catch (error) {
      if (!(error instanceof BackupError) || error.kind === 'missing') throw error
      const fault: VerifyFault = { stage: 'manifest', name: `sets/${id}.json`, reason: error.message }
      return { id, faults: [fault], files: 0, checkedBytes: 0 }
    }
    const faults = [...manifestFaults(id, manifest), ...(await this.#noteFaults(id))]
    const { writer, fileCount: files, checkFolder } = contentOf(manifest)
    for (const fault of await checkFolder(this.#repository)) faults.push({ stage: 'files', ...fault })
    if (writer !== null) {
      await this.#note(id, faults, [], 0)
      return { id, faults, files, checkedBytes: 0, writer }
    }
    const checkedBytes = await this.#checkBlobs(manifest)
    for (const [sha256, users] of usersOf(manifest)) {
      const fault = this.#known.get(sha256)
      if (fault == null) continue
      const missing = manifest.missing?.find((file) => file.sha256 === sha256)
      const reason = missing === undefined ? fault.reason : `the backup lacks it: the server's file ${missing.reason}`
      for (const name of users) faults.push({ ...fault, name, reason })
    }
    const isBad = (sha256: string) => this.#known.get(sha256) != null
    if (!manifest.registry.segments.some(({ sha256 }) => isBad(sha256)))
      pushAll(faults, await this.#registryFaults(manifest))
    if (!manifest.log.segments.some(({ sha256 }) => isBad(sha256))) pushAll(faults, await this.#logFaults(manifest))
    pushAll(faults, await this.#footerFaults(manifest.files.filter(({ sha256 }) => !isBad(sha256))))
    await this.#note(id, faults, [...blobsOf(manifest).keys()].filter(isBad))
    return { id, faults, files, checkedBytes }
  }

  /**
   * Stages 2 and 3, for blobs that no earlier backup had. A share always includes the blobs that were damaged the last
   * time, so that no backup is declared good by chance. Returns the bytes that were hashed.
   */
  async #checkBlobs(manifest: Manifest): Promise<number> {
    const { pace, jobCount, readShare } = this.#options
    const present: [string, number][] = []
    for (const [sha256, size] of blobsOf(manifest)) {
      if (this.#known.has(sha256)) continue
      const key = this.#repository.blobKey(sha256)
      const found = this.#sizes.get(key)
      const reason = found === undefined ? `${key} is missing` : `${key} has ${found} bytes instead of ${size}`
      this.#known.set(sha256, found === size ? null : { stage: 'files', reason })
      if (found === size) present.push([sha256, size])
    }
    const chosen = chooseShare(present, readShare, this.#suspects)
    const parquetHashes = new Set(manifest.files.map(({ sha256 }) => sha256))
    let checkedBytes = 0
    pace.begin(
      'verify',
      chosen.reduce((sum, [, size]) => sum + size, 0),
      chosen.length,
    )
    await eachAtOnce(chosen, jobCount, async ([sha256, size]) => {
      const tail = new FileTail(size)
      const fault = await this.#repository.blobFault(sha256, size, (byteCount, piece) => {
        tail.add(piece)
        return pace.take(byteCount)
      })
      if (fault !== null) this.#known.set(sha256, { stage: 'hashes', reason: fault })
      else if (parquetHashes.has(sha256)) this.#footers.set(sha256, await this.#readFooter(sha256, size, tail))
      checkedBytes += size
      pace.endFile()
    })
    return checkedBytes
  }

  async #registryFaults({ id, registry, files }: Manifest): Promise<VerifyFault[]> {
    const fault = (reason: string): VerifyFault => ({ stage: 'content', name: `registry of ${id}`, reason })
    const named = new Map(files.map((file) => [file.id, file]))
    try {
      for await (const entry of decodeRegistry(this.#stream('registry', registry))) {
        const file = fileEntryOf(entry)
        if (file === null) continue
        if (named.get(file.id)?.sha256 !== file.sha256)
          return [fault(`the manifest does not have its file ${file.path}`)]
        named.delete(file.id)
      }
    } catch (error) {
      return [fault(this.#reasonOf(error))]
    }
    return named.size === 0 ? [] : [fault(`it lacks ${counted(named.size, 'file')} of the manifest`)]
  }

  async #logFaults({ id, log }: Manifest): Promise<VerifyFault[]> {
    const fault = (reason: string): VerifyFault => ({ stage: 'content', name: `log of ${id}`, reason })
    const bounds = { flushedSequence: BigInt(log.flushedSequence), lastSequence: BigInt(log.lastSequence) }
    const reader = new LogReader(bounds, null)
    try {
      for await (const _ of reader.read(wholeRecords(this.#stream('log', log))));
    } catch (error) {
      return [fault(this.#reasonOf(error))]
    }
    const { records } = reader.facts()
    return records === log.records ? [] : [fault(`it has ${records} records instead of ${log.records}`)]
  }

  #stream(phase: string, blob: SegmentedBlob): AsyncIterable<Uint8Array> {
    this.#options.pace.begin(phase, blob.unpackedSize, 0)
    return this.#options.pace.pass(readSegments(this.#repository, blob))
  }

  async #footerFaults(files: readonly ManifestFile[]): Promise<VerifyFault[]> {
    const { pace, jobCount } = this.#options
    const faults: VerifyFault[] = []
    // To reach the footer of an encrypted file, one would have to read all of it.
    const unknown = this.#repository.isEncrypted ? [] : files.filter(({ sha256 }) => !this.#footers.has(sha256))
    pace.begin('footers', null, unknown.length)
    await eachAtOnce(unknown, jobCount, async ({ sha256, size }) => {
      this.#footers.set(sha256, await this.#readFooter(sha256, size))
      pace.endFile()
    })
    for (const { path, sha256, rows } of files) {
      const footer = this.#footers.get(sha256) ?? { rowCount: rows }
      const reason =
        'reason' in footer
          ? footer.reason
          : footer.rowCount === rows
            ? null
            : `it has ${footer.rowCount} rows instead of ${rows}`
      if (reason !== null)
        faults.push({ stage: 'content', name: path, reason: `${this.#repository.blobKey(sha256)}: ${reason}` })
    }
    return faults
  }

  async #readFooter(sha256: string, size: number, tail?: FileTail): Promise<{ rowCount: number } | { reason: string }> {
    const { pace } = this.#options
    try {
      return await readFooter(size, async (start, end) => {
        if (tail !== undefined && start >= tail.start) return tail.slice(start, end)
        await pace.limit(end - start)
        return await this.#repository.readBlobRange(sha256, start, end)
      })
    } catch (error) {
      return { reason: this.#reasonOf(error) }
    }
  }

  /** The note of an earlier check may be damaged as well. */
  async #noteFaults(id: string): Promise<VerifyFault[]> {
    try {
      await this.#repository.check(id)
      return []
    } catch (error) {
      if (!(error instanceof BackupError)) throw error
      return [{ stage: 'manifest', name: `sets/${id}.check`, reason: error.message }]
    }
  }

  /**
   * The reason why the content is damaged. Rethrows errors that say nothing about the content: an abort, a lost
   * connection.
   */
  #reasonOf(error: unknown): string {
    if (this.#options.pace.signal.aborted || error instanceof ClientError) throw error
    return reasonOf(error)
  }

  /** Checks blobs that no backup names. They do no harm, but a damaged one is a sign of bad storage. */
  async #strayFaults(): Promise<VerifyFault[]> {
    const { pace, readShare } = this.#options
    const faults: VerifyFault[] = []
    if (readShare < 1) return faults
    const repository = this.#repository
    const named = new Set(this.#known.keys().map((sha256) => repository.blobKey(sha256)))
    for (const name of this.#sizes.keys()) {
      if (named.has(name)) continue
      const hash = createHash('sha256')
      try {
        for await (const piece of pace.pass(repository.store.read(name))) hash.update(piece)
        if (repository.blobKey(hash.digest('hex')) === name) continue
        faults.push({
          stage: 'hashes',
          name,
          reason: `${repository.store.location}/${name} is damaged: its SHA-256 is wrong`,
        })
      } catch (error) {
        faults.push({ stage: 'hashes', name, reason: this.#reasonOf(error) })
      }
    }
    return faults
  }

  /** Writes the note of the outcome. Only warns when that fails, so that a read-only repository can be verified. */
  async #note(
    id: string,
    faults: readonly VerifyFault[],
    bad: readonly string[],
    readShare = this.#options.readShare,
  ): Promise<void> {
    const { nowMs, pace } = this.#options
    const check = { time: new Date(nowMs).toISOString(), isGood: faults.length === 0, readShare, bad }
    await this.#repository
      .writeCheck(id, check)
      .catch((error) => pace.warn(`the outcome could not be recorded: ${reasonOf(error)}`))
  }
}

function manifestFaults(id: string, manifest: Manifest): VerifyFault[] {
  if (manifest.id === id) return []
  return [{ stage: 'manifest', name: `sets/${id}.json`, reason: `it is the manifest of ${manifest.id}` }]
}

/** SHA-256 → names of what the blob holds for the backup. */
function usersOf({ id, files, registry, log }: Manifest): Map<string, string[]> {
  const users = new Map<string, string[]>()
  const add = (sha256: string, name: string) => users.getOrInsert(sha256, []).push(name)
  for (const { sha256, path } of files) add(sha256, path)
  for (const { sha256 } of registry.segments) add(sha256, `registry of ${id}`)
  for (const { sha256 } of log.segments) add(sha256, `log of ${id}`)
  return users
}

/** Chooses blobs at random, so that regular checks of a share reach every blob sooner or later. */
function chooseShare(
  blobs: readonly [string, number][],
  share: number,
  suspects: ReadonlySet<string>,
): readonly [string, number][] {
  if (share >= 1) return blobs
  const total = blobs.reduce((sum, [, size]) => sum + size, 0)
  const shuffled = blobs.map((blob) => ({ blob, order: Math.random() })).sort((a, b) => a.order - b.order)
  const chosen = blobs.filter(([sha256]) => suspects.has(sha256))
  let bytes = 0
  for (const { blob } of shuffled) {
    if (bytes >= total * share) break
    bytes += blob[1]
    if (!suspects.has(blob[0])) chosen.push(blob)
  }
  return chosen
}

function reasonOf(error: unknown): string {
  if (error instanceof BackupError || error instanceof HyperbyteError || error instanceof Error) return error.message
  return String(error)
}
