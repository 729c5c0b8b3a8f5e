// Writes oclif.manifest.json: what each command takes, so that a start need not load every command to find one.
// The same data as oclif's own developer tool would write, without its hundreds of packages; one line a command, for diffs.
import { readFileSync, writeFileSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { Plugin, settings } from '@oclif/core'

const root = fileURLToPath(new URL('..', import.meta.url))
settings.enableAutoTranspile = false
const plugin = new Plugin({ root, type: 'core', ignoreManifest: true, errorOnManifestCreate: true })
await plugin.load()
const { commands, version } = plugin.manifest
// `help` comes from oclif's plugin, which is part of the bundle.
const { help } = JSON.parse(readFileSync(`${root}node_modules/@oclif/plugin-help/oclif.manifest.json`, 'utf8')).commands
commands.help = { ...help, isESM: false, relativePath: ['bundle', 'help-command.js'] }
const lines = Object.keys(commands)
  .sort()
  .map((id) => `${JSON.stringify(id)}: ${JSON.stringify(commands[id])}`)
const text = `{"version": ${JSON.stringify(version)}, "commands": {\n${lines.join(',\n')}\n}}\n`
writeFileSync(new URL('../oclif.manifest.json', import.meta.url), text)
