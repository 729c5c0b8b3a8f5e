/**
 * Lays out an example so that a shell still runs it after a copy. oclif's own layout breaks a line without a backslash,
 * or puts the backslash inside a quoted query.
 */

import type { Command } from '@oclif/core'

const WORD = String.raw`(?:'[^']*'|"[^"]*"|\S)+`
/** A shell word, or a flag with its value. */
const UNIT = new RegExp(String.raw`(?:--?\w[\w-]* (?![-|<>]))?${WORD}`, 'g')
const CONTINUATION = ' \\'
const INDENT = '  '

export function textOfExample(example: Command.Example): string {
  return typeof example === 'string' ? example : `${example.description}\n${example.command}`
}

/** In an example of several lines, the first one explains the others. */
export function formatExample(text: string, width: number): string {
  const lines = text.split('\n')
  return lines.map((line, index) => (index === 0 && lines.length > 1 ? line : wrapCommand(line, width))).join('\n')
}

function wrapCommand(command: string, width: number): string {
  const lines = ['$']
  for (const unit of command.replace(/^\$ /, '').match(UNIT) ?? []) {
    const longer = `${lines.at(-1)} ${unit}`
    if (longer.length + CONTINUATION.length <= width) lines[lines.length - 1] = longer
    else lines.push(INDENT + unit)
  }
  return lines.join(`${CONTINUATION}\n`)
}
