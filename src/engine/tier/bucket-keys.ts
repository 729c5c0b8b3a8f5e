/** The keys in the bucket, relative to its prefix. docs/formats/tier.md describes the objects. */

import type { FileEntry } from '../registry/file-entry.js'

export function tokenKeyOf(owner: string): string {
  return `${owner}/token`
}

export function heartbeatKeyOf(owner: string): string {
  return `${owner}/heartbeat`
}

export function catalogKeyOf(owner: string): string {
  return `${owner}/catalog`
}

/** The hash keeps a file apart from an earlier one with the same path. */
export function objectKeyOf(owner: string, { path, sha256 }: FileEntry): string {
  return `${owner}/data/${path}.${sha256.slice(0, 16)}`
}

export function indexKeyOf(objectKey: string): string {
  return `${objectKey}.index`
}

export function ownerOf(key: string): string {
  return key.slice(0, key.indexOf('/'))
}
