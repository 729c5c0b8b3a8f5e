/** The file of saved connections: TOML with a table for each name. Only its owner can read it, and a change replaces it atomically. */

import { accessSync, chmodSync, constants, existsSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { devNull, homedir } from 'node:os'
import { dirname, join } from 'node:path'
import { parse, stringify } from 'smol-toml'
import { FileDraft, followLink, makeDirectorySync } from '../../engine/client.ts'
import { log } from '../log/command-log.ts'
import { failure } from './failure.ts'
import { quote } from './values.ts'

export const HOST_DEFAULT = 'http://localhost:8086'

export interface SavedConfig {
  url: string
  token: string
  org: string
  active?: boolean
  /** It was active before the last switch. */
  previous?: boolean
  /** `NAME` or `NAME:PASSWORD` in Base64, in place of a token. */
  cookie?: string
}

const PRIVATE = 0o600

export class SavedConfigs {
  readonly path: string
  readonly entries = new Map<string, SavedConfig>()

  /** `path` '' = the usual place. With `isOptional`, a file of another user counts as empty. */
  constructor(path: string, isOptional = false) {
    this.path = path || join(process.env['HOME'] || homedir(), '.influxdbv2', 'configs')
    for (const [name, table] of Object.entries(this.#read(isOptional))) {
      const config = { url: '', token: '', org: '', ...(table as object) } as SavedConfig
      if (
        typeof table !== 'object' ||
        [config.url, config.token, config.org, config.cookie ?? ''].some((value) => typeof value !== 'string')
      )
        throw failure(`${this.path} must have only tables, with strings as url, token and org`)
      this.entries.set(name, config)
    }
  }

  /** The name of the active configuration, or else of the first one. */
  get activeName(): string | undefined {
    return ([...this.entries].find(([, { active }]) => active) ?? [...this.entries][0])?.[0]
  }

  /** '' = the active one. As in the original, another one stays active for later commands. */
  choose(name: string): SavedConfig | undefined {
    if (name !== '' && name !== this.activeName) {
      this.activate(name)
      this.save()
    }
    return this.entries.get(this.activeName ?? '')
  }

  require(name: string): SavedConfig {
    const config = this.entries.get(name)
    if (config === undefined) throw failure(`config ${quote(name)} is not found`)
    return config
  }

  activate(name: string): void {
    this.require(name)
    for (const [other, config] of this.entries) {
      config.previous = (config.active && other !== name) || undefined
      config.active = other === name || undefined
    }
  }

  /** Creates the folder, and throws unless a file can be saved there. */
  prepare(): void {
    if (this.path === devNull) return
    this.#attempt(() => {
      // A rename would replace a device.
      if (statSync(this.path, { throwIfNoEntry: false })?.isFile() === false)
        throw new Error('it is not a regular file')
      makeDirectorySync(dirname(this.path), 0o700)
      accessSync(dirname(followLink(this.path)), constants.W_OK)
    })
  }

  /** The path /dev/null asks to save nothing. */
  save(): void {
    if (this.path === devNull) return
    this.prepare()
    const content = `${stringify(Object.fromEntries(this.entries))}\n`
    const file = followLink(this.path)
    const draft = new FileDraft(file, `.${process.pid}.tmp`)
    this.#attempt(() => {
      try {
        writeFileSync(draft.path, content, { mode: PRIVATE })
        // The draft takes over the mode of the old file.
        if (existsSync(file)) chmodSync(file, PRIVATE)
        draft.commitSync()
      } catch (error) {
        // A file that is a mount of its own cannot be replaced.
        if ((error as NodeJS.ErrnoException).code !== 'EBUSY') throw error
        writeFileSync(file, content)
      } finally {
        rmSync(draft.path, { force: true })
      }
    })
  }

  #read(isOptional: boolean): Record<string, unknown> {
    let text: string
    try {
      text = readFileSync(this.path, 'utf8')
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException
      if (code === 'ENOENT' || code === 'ENOTDIR') return {}
      if (code !== 'EACCES' || !isOptional) throw failure(`cannot read the configurations: ${message}`)
      log.problem(`WARN: this user may not read ${this.path}`)
      return {}
    }
    try {
      return parse(text)
    } catch (error) {
      // The parser's message quotes the line, which may have a token.
      throw failure(`${this.path} is not valid TOML in line ${(error as { line?: number }).line}`)
    }
  }

  #attempt(work: () => void): void {
    try {
      work()
    } catch (error) {
      throw failure(`cannot save ${this.path}: ${(error as Error).message}`, 'name another file with --configs-path')
    }
  }
}
