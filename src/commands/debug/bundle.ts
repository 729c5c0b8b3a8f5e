/** Packs everything that a bug report needs into one file, without secrets. */

import { writeFileSync } from 'node:fs'
import { gzipSync } from 'node:zlib'
import { Flags } from '@oclif/core'
import { BaseCommand } from '../../cli/base-command.ts'
import { collectBundle } from '../../cli/debug/collect-bundle.ts'
import { withDebugSource } from '../../cli/debug/debug-source.ts'
import { textColumns } from '../../cli/debug/text-columns.ts'
import { exitCode } from '../../cli/failure/exit-codes.ts'
import { fileFailure } from '../../cli/failure/file-failure.ts'
import { parseTimeFlag } from '../../cli/flags/parse-time-flag.ts'
import { targetFlags } from '../../cli/open-target.ts'
import { formatBytes } from '../../cli/progress/format-quantity.ts'
import { parseDurationMs } from '../../client/text/parse-duration.ts'
import { writeTar } from '../../operations/bundle/write-tar.ts'

export default class DebugBundle extends BaseCommand {
  static override summary = 'Collect configuration, versions, metrics and plans into one file for a bug report'
  static override description =
    `Lists the parts of the file before it writes them. The file contains the names of databases, measurements and tags, the running statements, and the server log. It contains no secrets and no field values: refused lines and the literals of statements are hidden.

The server log is limited to the last megabyte, which the server keeps in memory.

EXIT CODES
  0 written   3 written, but some parts are missing   4 server unreachable   5 not an admin   7 the file exists`
  static override seeAlso = ['debug status', 'doctor']
  static override examples = [
    '<%= config.bin %> <%= command.id %> --since 6h',
    '<%= config.bin %> <%= command.id %> --data-dir /var/lib/hyperbyte --out bundle.tar.gz',
  ]
  static override flags = {
    ...targetFlags,
    since: Flags.custom<bigint>({ parse: parseSince })({
      default: async () => parseSince('1h'),
      defaultHelp: async () => '1h',
      helpValue: 'DURATION|TIME',
      summary: 'Include the server log from this time on.',
    }),
    out: Flags.string({ helpValue: 'FILE', summary: 'The file to write [default: hyperbyte-bundle-TIME.tar.gz].' }),
    'dry-run': Flags.boolean({ summary: 'List the parts, but write no file.' }),
  }

  async run() {
    const { flags } = await this.parse(DebugBundle)
    const nowMs = Date.now()
    const stamp = new Date(nowMs).toISOString().replace(/[-:]/g, '').slice(0, 15)
    const out = flags.out ?? `hyperbyte-bundle-${stamp}.tar.gz`
    const { files, failures } = await withDebugSource(flags, (source) =>
      collectBundle(source, { version: this.config.version, sinceNs: flags.since }),
    )
    const rows = files.map(({ name, content }) => [name, formatBytes(Buffer.byteLength(content))])
    this.log(textColumns(['FILE', '#SIZE'], rows))
    for (const failure of failures) this.problem(`could not get ${failure}`)
    if (!flags['dry-run']) {
      const folder = `hyperbyte-bundle-${stamp}`
      const named = files.map(({ name, content }) => ({ name: `${folder}/${name}`, content }))
      writeBundle(out, gzipSync(await writeTar(named, nowMs)))
      this.log(`wrote ${out}`)
    }
    if (failures.length > 0) process.exitCode = exitCode('partial')
    return {
      schema: 'hyperbyte.debug.bundle/1',
      path: flags['dry-run'] ? null : out,
      files: files.map(({ name }) => name),
      failures,
    }
  }
}

/** Also takes a duration: `1h` means an hour ago. */
async function parseSince(raw: string): Promise<bigint> {
  return await parseTimeFlag(parseDurationMs(raw) === null ? raw : `-${raw}`)
}

function writeBundle(path: string, bytes: Buffer): void {
  try {
    writeFileSync(path, bytes, { flag: 'wx', mode: 0o600 })
  } catch (cause) {
    throw fileFailure('write', path, cause)
  }
}
