/** The rows for one dimension of the data. The figures are those of the larger size. */
import type { OperationCost, ShapeResult } from '../measure-shapes.js'
import { atMost, hundredth, limited, type Row, tenth, whole } from './row.js'

/** Less CPU time is mostly the compiler's and the collector's. */
const SECONDS_MIN = 0.1
const MEBIBYTE = 2 ** 20

export function shapeRows({ dimension, size, small, large }: ShapeResult): Row[] {
  const ours = large.at(-1)!
  const beside = (what: string, values: number[], margin: number): Row =>
    limited(what, values, tenth, values.length > 1 ? Number(tenth(1.5 * values[0] + margin)) : undefined)
  const worst = ours.costs.reduce((max, cost) => (cost.stallMs > max.stallMs ? cost : max))
  const costRow = ({ operation, isFixed, cpuSeconds }: OperationCost, i: number): Row => {
    const growth = cpuSeconds / Math.max(SECONDS_MIN, small.costs[i].cpuSeconds)
    const growthMax = isFixed ? 2 : 13
    const row = limited(
      `  ${operation}: CPU s`,
      large.flatMap(({ costs }) => costs[i]?.cpuSeconds ?? []),
      hundredth,
    )
    return { ...row, asked: { text: `grows ${tenth(growth)} <= ${growthMax}`, isMet: growth <= growthMax } }
  }
  return [
    beside(
      `${dimension}, from ${size} to ${10 * size}: CPU s until all is in files`,
      large.map(({ load }) => load.cpuSeconds),
      1,
    ),
    beside(
      '  peak memory until then: MiB',
      large.map(({ load }) => load.peakBytes / MEBIBYTE),
      120,
    ),
    limited(
      '  files',
      large.map(({ load }) => load.fileCount),
      whole,
    ),
    ...ours.costs.map(costRow),
    limited(
      '  peak memory since the start: MiB',
      large.map(({ peakBytes }) => peakBytes / MEBIBYTE),
      whole,
    ),
    atMost(`  the longest stall, in ${worst.operation}: ms`, worst.stallMs, 250),
  ]
}
