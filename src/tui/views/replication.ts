/** View 3: how far each node is behind the others. For a single node the view says that there is no replication. */

import { labelOf, labelWidth } from '../model/node-label.ts'
import {
  type DisplayTable,
  flexibleColumn,
  numberCell,
  numberColumn,
  textCell,
  textColumn,
  textTable,
} from '../model/table.ts'
import { crumbOf, isSingleNode, type TopState } from '../model/top-state.ts'
import { formatCount, formatSpan } from '../text/units.ts'
import { chartLines } from './chart-panel.ts'
import { NO_PANELS, type View } from './view.ts'

const LAG_SECONDS_MAX = 60

export const replicationView: View = {
  table: (state) => {
    const crumb = crumbOf(state, 'link')
    return crumb === undefined ? linkTable(state) : linkPage(state, crumb.id)
  },
  above: (state, width) => {
    const crumb = crumbOf(state, 'link')
    const link = state.sample?.replication.find((each) => linkId(each) === crumb?.id)
    if (crumb === undefined || link === undefined) return []
    const lag = { title: 'LAG', name: `lag ${crumb.id}`, value: link.lagSeconds, format: formatSpan } as const
    return [{ shrinkRank: 1, lineCountMin: 0, lines: [...chartLines(state, [{ ...lag, tone: 'accent' }], width), []] }]
  },
  below: NO_PANELS,
  open: ({ crumbs }, { id, cells }) =>
    crumbs.length === 0
      ? { kind: 'link', id, title: linkId({ from: cells['from'].text, to: cells['to'].text }), text: '' }
      : null,
  detail: () => null,
  actions: [],
}

export function linkId({ from, to }: { readonly from: string; readonly to: string }): string {
  return `${from}→${to}`
}

function linkTable({ sample }: TopState): DisplayTable {
  return {
    columns: [
      textColumn('from', 'FROM', labelWidth(sample, 12)),
      flexibleColumn('to', 'TO', labelWidth(sample, 12)),
      numberColumn('lag', 'LAG', 7),
      numberColumn('entries', 'RECORDS BEHIND', 14),
    ],
    rows: (sample?.replication ?? []).map((link) => ({
      id: linkId(link),
      cells: {
        from: textCell(labelOf(sample, link.from), 'bold'),
        to: textCell(labelOf(sample, link.to), 'bold'),
        lag: numberCell(link.lagSeconds, formatSpan, link.lagSeconds > LAG_SECONDS_MAX ? 'warning' : 'plain'),
        entries: numberCell(link.entryCount, formatCount),
      },
    })),
    emptyText: isSingleNode(sample) ? 'single node: there is no replication' : 'there are no other nodes',
    isText: false,
  }
}

function linkPage({ sample }: TopState, id: string): DisplayTable {
  const link = sample?.replication.find((each) => linkId(each) === id)
  if (link === undefined) return textTable([], `there is no link ${id} any more`)
  return textTable([
    ` ${labelOf(sample, link.to)} lacks ${formatCount(link.entryCount)} records that clients wrote to ${labelOf(sample, link.from)}`,
    ` the oldest of these records has been waiting for ${formatSpan(link.lagSeconds)}`,
  ])
}
