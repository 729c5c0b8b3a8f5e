/** Prints the archive of the WAL for `backup list`: as text, and as parts of the document of `--json`. */

import { parsePlace } from '../../operations/backup/archive/find-moment.js'
import type { ListedChain, ListedChange } from '../../operations/backup/archive/list-archive.js'
import { formatTimeNs } from '../../operations/backup/set-id.js'
import { renderTable } from '../output/render-table.js'
import { formatBytes } from '../progress/format-quantity.js'

export function describeChains(chains: readonly ListedChain[]): string {
  const lines = chains.flatMap(({ chain: { set, node }, times, byteCount, isDamaged }) => {
    const source = `${formatBytes(byteCount)} after ${set}${node === 0 ? '' : `, node ${node}`}`
    const first = isDamaged ? `${source}; DAMAGED, run hyperbyte backup verify` : source
    return times.map(
      ({ fromNs, toNs }, i) =>
        `  ${formatTimeNs(fromNs)} → ${formatTimeNs(toNs)}  ${i === 0 ? first : 'after a jump of the clock'}`,
    )
  })
  return ['', 'With the archived WAL, restore --at reaches:', ...lines].join('\n')
}

/** A statement is never cut to the width of the terminal: its end may tell it from another. */
export function describeChanges(changes: readonly ListedChange[], isHeaderShown: boolean): string {
  const needsTime = changes.some(({ at }) => parsePlace(at) !== null)
  const columns = ['--at', ...(needsTime ? ['TIME'] : []), 'DATABASE', 'STATEMENT'].map((name) => ({
    name,
    align: 'left' as const,
  }))
  const rows = changes.map(({ at, timeNs, database, statement }) => [
    at,
    ...(needsTime ? [formatTimeNs(timeNs)] : []),
    database || '–',
    statement,
  ])
  return renderTable(columns, rows, { isHeaderShown }).trimEnd()
}

export function chainDocument({ chain, times, byteCount, isDamaged }: ListedChain) {
  return {
    instance: chain.instance,
    history: chain.restores.at(-1)?.id ?? null,
    node: chain.node,
    set: chain.set,
    times: times.map(({ fromNs, toNs }) => ({ from: formatTimeNs(fromNs), to: formatTimeNs(toNs) })),
    size_bytes: String(byteCount),
    damaged: isDamaged,
  }
}

export function changeDocument({ chain, timeNs, at, database, statement }: ListedChange) {
  return { instance: chain.instance, time: formatTimeNs(timeNs), at, database: database || null, statement }
}
