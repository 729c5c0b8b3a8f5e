/** Tables do not name their retention policy. So `export --all-policies` writes a note into the directory of each policy. */

import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { basename, join, resolve } from 'node:path'
import { makeDirectorySync } from '../../engine/index.js'
import { measurementOf } from './measurement-file.js'

const NAME = '.retention-policy.json'
const SCHEMA = 'hyperbyte.export.policy/1'

export interface PolicyNote {
  readonly name: string
  /** See `printPolicySettings`. */
  readonly settings?: string
}

export function writePolicyNote(directory: string, note: PolicyNote): void {
  makeDirectorySync(directory)
  writeFileSync(join(directory, NAME), `${JSON.stringify({ schema: SCHEMA, ...note }, null, 2)}\n`)
}

/** Null for any other directory. An export without notes is recognised by the sidecar files in `autogen` and beside it. */
export function readPolicyNote(directory: string): PolicyNote | null {
  try {
    if (existsSync(join(directory, NAME))) {
      const note = JSON.parse(readFileSync(join(directory, NAME), 'utf8'))
      return note.schema === SCHEMA && typeof note.name === 'string' ? note : null
    }
    const isPolicy = [join(directory, '../autogen'), directory].every((folder) =>
      readdirSync(folder).some((name) => name.endsWith('.columns.json')),
    )
    return isPolicy ? { name: measurementOf(basename(resolve(directory))) } : null
  } catch {
    return null
  }
}
