/** The examples of a command as lines to copy, and the example nearest to a typed command line. Pure. */

import { maxBy } from 'es-toolkit/array'
import { sumBy } from 'es-toolkit/math'

export type Example = string | { readonly command: string }

interface ExampleNames {
  readonly bin: string
  /** `backup:list` */
  readonly id: string
}

/** Returns one line for each example, without its explanation. */
export function examplesOf(examples: readonly Example[], { bin, id }: ExampleNames): string[] {
  const texts = examples.map((example) => (typeof example === 'string' ? example : example.command))
  return texts
    .map((text) => text.replaceAll('<%= config.bin %>', bin).replaceAll('<%= command.id %>', id.replaceAll(':', ' ')))
    .flatMap((text) => text.split('\n').findLast((line) => line.includes(`${bin} `)) ?? [])
    .map((line) => line.trim().replace(/^\$ /, ''))
}

/** A number that is no flag's value. */
const OWN_NUMBER = /(?<= [a-z]\S* )\d+(?= |$)/

/**
 * The example that shares most words with `typed`; a flag counts twice. The first of equals. Null without examples. It has the number that
 * was typed: people copy hints, and the example's own may be that of a node that is well.
 */
export function nearestExample(typed: readonly string[], examples: readonly string[]): string | null {
  const words = new Set(typed.map((word) => word.split('=', 1)[0]))
  const best =
    maxBy(examples, (example) => {
      const shared = new Set(example.split(/[\s=]+/).filter((word) => words.has(word)))
      return sumBy([...shared], (word) => (word.startsWith('-') ? 2 : 1))
    }) ?? null
  const number = typed.find((word) => /^\d+$/.test(word))
  return number === undefined ? best : (best?.replace(OWN_NUMBER, number) ?? null)
}
