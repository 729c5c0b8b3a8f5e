/**
 * Opens the place that `--repo` names: a directory, or `s3://bucket/prefix` with the credentials that S3's own tools
 * use. The AWS SDK loads only for a bucket.
 */

import { existsSync } from 'node:fs'
import { BackupError } from '../backup-error.js'
import type { BlobStore } from './blob-store.js'
import { DirectoryStore } from './directory-store.js'
import { type Environment, readS3Settings } from './s3-settings.js'

const RETRY_MS = 250

export async function openStore(
  location: string,
  environment: Environment,
  retryMs: number = RETRY_MS,
): Promise<BlobStore> {
  const scheme = /^([a-z][a-z0-9+.-]*):\/\//i.exec(location)?.[1].toLowerCase()
  if (scheme === undefined) return new DirectoryStore(location)
  if (scheme === 'file') return new DirectoryStore(pathOfUrl(location))
  if (scheme === 's3') return await openBucket(location, environment, retryMs)
  throw new BackupError('usage', `${location} cannot be a repository: ${scheme}:// is not supported`, {
    hint: '--repo /backup/hyperbyte or --repo s3://bucket/prefix',
  })
}

/** `%20` means a space, unless there is a directory with `%20` in its name. */
function pathOfUrl(location: string): string {
  const { pathname } = new URL(location)
  return existsSync(pathname) ? pathname : decodeURIComponent(pathname)
}

async function openBucket(location: string, environment: Environment, retryMs: number): Promise<BlobStore> {
  const match = /^s3:\/\/([a-z0-9][a-z0-9.-]+)(?:\/(.*))?$/.exec(location)
  if (match === null) {
    throw new BackupError('usage', `${location} names no bucket`, {
      hint: '--repo s3://bucket/prefix; a bucket name has lower-case letters, digits, dots and dashes',
    })
  }
  const [, bucket, path = ''] = match
  const { S3Store } = await import('./s3-store.js')
  const settings = await readS3Settings(environment)
  return await S3Store.open({ settings, bucket, prefix: prefixOf(path), location, retryMs })
}

/**
 * Normalises a prefix as a URL does: resolves `.` and `..`, and drops slashes at both ends. A listing compares prefixes
 * letter by letter, so it would never find `//backups`.
 */
function prefixOf(path: string): string {
  const steps: string[] = []
  for (const step of path.split('/')) {
    if (step === '..') steps.pop()
    else if (step !== '.') steps.push(step)
  }
  return steps.join('/').replace(/^\/+|\/+$/g, '')
}
