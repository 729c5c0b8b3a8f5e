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

/**
 * A DELETE that timed out may still arrive, so a deleted key must never be used again. `period` counts the waiting times of garbage
 * since 1970: a key is deleted one period after its upload at the earliest.
 */
export function objectKeyOf(owner: string, file: FileEntry, period: number): string {
  return `${objectPrefixOf(owner, file)}${period}`
}

/** The start of all keys that a file may have. The hash keeps it apart from an earlier file with the same path. */
export function objectPrefixOf(owner: string, { path, sha256 }: FileEntry): string {
  return `${owner}/data/${path}.${sha256.slice(0, 16)}.`
}

export function indexKeyOf(objectKey: string): string {
  return `${objectKey}.index`
}

export function ownerOf(key: string): string {
  return key.slice(0, key.indexOf('/'))
}
