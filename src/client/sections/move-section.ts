/** The part that a server has in a move. A server outside a move has no such section. */

import { object, type Shape, text } from '../documents/read-shape.js'
import type { Section, Trouble } from './section.js'

const readMove = object({ phase: text, peer: text })

type Move = Shape<typeof readMove>

export const moveSection = {
  title: 'Move',
  scope: 'database',
  read: readMove,
  measure: ({ catalog: { meta } }) => (meta.move ? { phase: meta.move.phase, peer: meta.move.peer } : null),
  metrics: [],
  reasons,
} satisfies Section<Move>

function reasons({ phase, peer }: Move): Trouble[] {
  if (phase === '') return []
  const way = phase === 'paused' || phase === 'retired' ? 'to' : 'here from'
  const text = `this server refuses changes, because of a move ${way} ${peer} (${phase})`
  const hint = 'if hyperbyte move has stopped before its end, run it again, or give it up with --abort'
  return [{ code: 'move', severity: 'warning', text, hint }]
}
