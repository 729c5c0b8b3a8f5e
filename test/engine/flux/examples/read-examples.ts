/** Each line of the files is `script → tables`, or `script → ! part of the error`. `;` separates statements. */

import { readFileSync } from 'node:fs'

function read(file: string) {
  const lines = readFileSync(new URL(file, import.meta.url), 'utf8').split('\n')
  return lines.filter((line) => line.includes('→')).map((line) => line.split('→').map((part) => part.trim()))
}

/** In values.txt, the last statement is a list of expressions, which become the cells of one column. */
function asTable(script: string): string {
  return script.replace(/[^;]*$/, (list) => `array.from(rows: [${list}] |> array.map(fn: (x) => ({v: x})))`)
}

export const EXAMPLES = [
  ...read('tables.txt'),
  ...read('parameters.txt'),
  ...read('values.txt').map(([script, expected]) => [
    asTable(script),
    expected[0] === '!' ? expected : `v:${expected}`,
  ]),
].map(([script, expected]) => ({ script: script.replaceAll(';', '\n'), expected }))
