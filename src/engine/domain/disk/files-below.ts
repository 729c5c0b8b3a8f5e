/**
 * Lists files in a directory and below. Each step blocks the event loop, so it is only for a start: with 20,000 files in as many
 * directories it takes a tenth of the time of Node's asynchronous `readdir`.
 */

import { readdirSync } from 'node:fs'
import path from 'node:path'

/** The names are relative, with '/' between parts. A directory that cannot be read counts as empty. */
export function* filesBelow(directory: string, onEmpty: (folder: string) => void = () => {}): Generator<string> {
  const waiting = ['']
  for (let folder = waiting.pop(); folder !== undefined; folder = waiting.pop()) {
    const entries = entriesIn(path.join(directory, folder))
    if (entries.length === 0) onEmpty(folder.slice(0, -1))
    for (const entry of entries) {
      const name = `${folder}${entry.name}`
      if (entry.isDirectory()) waiting.push(`${name}/`)
      else yield name
    }
  }
}

/** A directory that cannot be read counts as empty. */
export function entriesIn(directory: string) {
  try {
    return readdirSync(directory, { withFileTypes: true })
  } catch {
    return []
  }
}
