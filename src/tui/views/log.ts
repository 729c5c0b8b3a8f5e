/** View 9: the events of all nodes, newest first. Enter shows the whole event. */

import type { EventSample } from '../../client/documents/server-sample.ts'
import { labelOf, labelWidth } from '../model/node-label.ts'
import { eventsOf } from '../model/node-work.ts'
import {
  type DisplayTable,
  flexibleColumn,
  type Row,
  shownCell,
  textCell,
  textColumn,
  textTable,
} from '../model/table.ts'
import { crumbOf, type TopState } from '../model/top-state.ts'
import { markOf } from '../text/state-mark.ts'
import { formatClock } from '../text/units.ts'
import { MISSING_NODES, NO_PANELS, type View } from './view.ts'

const SHOWN_KEYS = ['sequence', 'time', 'level', 'kind', 'node', 'text'] satisfies (keyof EventSample)[]

export const logView: View = {
  table: (state) => {
    const crumb = crumbOf(state, 'event')
    return crumb === undefined ? eventTable(state) : textTable(crumb.text.split('\n').map((line) => ` ${line}`))
  },
  above: NO_PANELS,
  below: MISSING_NODES,
  open: ({ sample, crumbs }, row) => {
    const event = eventsOf(sample).find(({ key }) => key === row.id)
    if (crumbs.length > 0 || event === undefined) return null
    return { kind: 'event', id: row.id, title: `event ${row.id}`, text: JSON.stringify(event, SHOWN_KEYS, 2) }
  },
  detail: () => null,
  actions: [],
}

function eventTable({ sample }: TopState): DisplayTable {
  return {
    columns: [
      textColumn('time', 'TIME', 8),
      textColumn('level', 'LEVEL', 7),
      textColumn('kind', 'KIND', 11, 2),
      textColumn('node', 'NODE', labelWidth(sample, 10), 3),
      flexibleColumn('text', 'WHAT', 16),
    ],
    rows: eventsOf(sample)
      .reverse()
      .map((event) => ({ id: event.key, cells: eventCells(event, labelOf(sample, event.node)) })),
    emptyText: 'the server has logged no events yet',
    isText: false,
  }
}

function eventCells(event: EventSample, nodeName: string): Row['cells'] {
  const { sign, tone } = markOf(event.level)
  return {
    time: shownCell(formatClock(event.time), event.time, 'dim'),
    level: { text: `${sign} ${event.level}`, value: event.level, tone },
    kind: textCell(event.kind),
    node: textCell(nodeName),
    text: textCell(event.text),
  }
}
