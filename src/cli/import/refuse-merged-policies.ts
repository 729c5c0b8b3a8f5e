/** An import of tables writes one retention policy, so it must not take the directory of `export --all-policies` as a whole. */

import { dirname, resolve } from 'node:path'
import { ENDLESS, printPolicy } from '../../client/ensure-policy.ts'
import { quoteName, shell } from '../../engine/client.ts'
import { type PolicyNote, readPolicyNote } from '../../operations/transfer/policy-note.ts'
import { parsePolicySettings } from '../../operations/transfer/policy-settings.ts'
import { OperationError } from '../failure/operation-error.ts'
import { connectionFlagsOf, resumeCommand } from '../resume-command.ts'

interface TableImport {
  /** As typed. */
  readonly paths: readonly string[]
  readonly files: readonly string[]
  readonly database: string
  readonly rp: string | undefined
  readonly dataDir: string | undefined
}

/** Their values may be the same word as a path. */
const NAMING_FLAGS = ['-d', '--database', '--rp', '-m', '--measurement', '--format']

export function refuseMergedPolicies({ paths, files, database, rp, dataDir }: TableImport): void {
  const notes = new Map<string, PolicyNote>()
  for (const folder of new Set(files.map((file) => dirname(file)))) {
    // Files by day lie one level deeper.
    for (const directory of [folder, dirname(folder)]) {
      const note = notes.get(directory) ?? readPolicyNote(directory)
      if (note === null) continue
      notes.set(directory, note)
      break
    }
  }
  const names = [...new Set([...notes.values()].map(({ name }) => name))]
  // The user has named the whole export, and may not know that its only points are outside the default policy.
  const isMisplaced = ([directory, { settings = '' }]: [string, PolicyNote]) =>
    parsePolicySettings(settings)?.isDefault === false &&
    paths.some((path) => resolve(path) === resolve(directory, '..'))
  if (names.length < 2 && (rp !== undefined || ![...notes].some(isMisplaced))) return

  const args = process.argv.slice(2)
  const others = args.filter((word, at) => !paths.includes(word) || NAMING_FLAGS.includes(args[at - 1]))
  const place = dataDir === undefined ? connectionFlagsOf(args) : ['--data-dir', dataDir]
  const statements = [...notes.values()].map(
    ({ name, settings = '' }) =>
      `CREATE ${printPolicy(database, { name, ...(parsePolicySettings(settings) ?? ENDLESS) })}`,
  )
  const commands = [
    ...[...new Set([`CREATE DATABASE ${quoteName(database)}`, ...statements])].map((statement) =>
      resumeCommand(['query', ...place, '-e', statement]),
    ),
    ...[...notes].map(
      ([directory, { name }]) => `${resumeCommand(others, { drop: ['--rp'] })} ${shell`--rp ${name} ${directory}`}`,
    ),
  ]
  throw new OperationError(
    `the files come from the retention ${names.length > 1 ? 'policies' : 'policy'} ${names.join(', ')}, but the import would write them into ${rp ?? 'the default one'}`,
    {
      exit: 'usage',
      hint: ['create the database and the policies that are missing, and import each directory:', ...commands].join(
        '\n  ',
      ),
    },
  )
}
