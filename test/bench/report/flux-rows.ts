import type { FluxResult } from '../measure-flux.js'
import { hundredth, limited, type Row } from './row.js'

export function fluxRows(results: FluxResult[] = []): Row[] {
  return results.map(({ load, panel, influxqlMs, fluxMs }) => {
    const limitMs = Number(hundredth(load === 'steps' ? 2 * influxqlMs + 5 : 1.5 * influxqlMs + 3))
    return limited(`Flux against our InfluxQL, ${load}: ${panel}, ms`, [influxqlMs, fluxMs], hundredth, limitMs)
  })
}
