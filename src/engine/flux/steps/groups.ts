/** Steps that put unchanged rows into other tables or results. */

import { builtin, step, streamValue } from '../declare/functions.js'
import { choice, listOf, named, oneOf, or, stream, strings, tables } from '../declare/parameters.js'
import { fail } from '../script-error.js'
import { merging, passOn } from '../streams/operators.js'
import type { Start } from '../streams/stream.js'
import type { TableColumn } from '../table.js'
import { Regrouper } from '../tables/regrouper.js'

export const GROUPS = {
  group: step(
    'Sets the group key. It does not sort the rows.',
    { columns: or(strings, '[]'), mode: choice('by', 'except') },
    ({ columns, mode }) => {
      const names = new Set(columns)
      return {
        start: regrouping(({ name }) => names.has(name) === (mode === 'by')),
        offer: mode === 'by' ? { kind: 'group', columns } : null,
        isCosmetic: true,
      }
    },
  ),
  union: builtin(
    'The tables of all streams. Those with equal keys merge.',
    { tables: listOf(stream) },
    ({ tables }, evaluation) => {
      if (tables.length < 2) fail('must have at least two streams as input')
      return streamValue(evaluation.addStep(tables, { start: merging(passOn), isCosmetic: true }))
    },
  ),
  yield: builtin(
    'Makes the stream a result, and passes it on.',
    { tables, name: named('_result') },
    ({ tables, name }, evaluation) => {
      // A source stays one, so that later steps can still be pushed down.
      const result =
        tables.source === null ? evaluation.addStep([tables], { start: passOn, isCosmetic: true }) : { ...tables }
      evaluation.run.graph.addResult(result, name)
      return streamValue(result)
    },
  ),
}

export const extendGroup = step(
  'Adds columns to the group key.',
  { columns: strings, mode: oneOf('extend') },
  ({ columns }) => {
    const names = new Set(columns)
    return regrouping(({ name, isKey }) => isKey || names.has(name))
  },
)

function regrouping(isKey: (column: TableColumn) => boolean): Start {
  return (memory) => {
    const regrouper = new Regrouper(memory)
    return { add: (chunk) => regrouper.add(chunk, isKey), end: () => regrouper.end() }
  }
}
