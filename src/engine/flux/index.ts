/**
 * Flux: a script goes in, and tables come out. Only `storage-port.ts` connects it to stored data.
 * docs/internals/flux.md describes the folders.
 */

export { type CsvDialect, CsvEncoder } from './csv/csv-encoder.js'
export type { ScriptContext } from './evaluate/value.js'
export { checkScript, compileScript, type Script, type ScriptProblem } from './script/compile-script.js'
export { readTaskOption, type TaskOption, usesTaskProperty, withTaskOption } from './script/read-task-option.js'
export { explainScript, runScript } from './script/run-script.js'
