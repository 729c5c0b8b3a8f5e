import { expect, test } from 'vitest'
import { finish } from '../../../../../src/engine/domain/work/steps.js'
import { singleBucket } from '../../../../../src/engine/query/operators/bucket-rows.js'
import { GroupReducer } from '../../../../../src/engine/query/operators/reduce.js'
import { type Rows, rowPieces } from '../../../../../src/engine/query/operators/rows.js'
import { Random } from '../../../../conformance/harness/random.js'

test('top and bottom choose what a sort of all points chooses', () => {
  const random = new Random(5)
  for (let round = 0; round < 300; round++) {
    const sign = random.pick([1, -1])
    const argument = 1 + random.below(12)
    const distinctBy = random.chance(0.5) ? [1] : null
    // Many equal values and times. A point's position is its auxiliary value.
    const points = Array.from({ length: 1 + random.below(80) }, (_, position) => {
      return { position, time: position >> 1, value: random.below(9), host: `h${random.below(15)}` }
    })
    if (random.chance(0.5)) for (const point of points) point.time *= -1
    const rows: Rows = {
      rowCount: points.length,
      times: BigInt64Array.from(points, ({ time }) => BigInt(time)),
      columns: [
        { type: 'float', values: Float64Array.from(points, ({ value }) => value), validity: null },
        { type: 'string', values: points.map(({ host }) => host), validity: null },
        { type: 'float', values: Float64Array.from(points, ({ position }) => position), validity: null },
      ],
    }
    const call = { function: sign > 0 ? 'top' : 'bottom', column: 0, inputType: 'float', argument } as const
    const reducer = new GroupReducer({ ...call, distinctBy, keepsTime: true, auxiliary: [2] })
    for (const piece of rowPieces(rows, 32)) finish(reducer.push(piece, singleBucket(piece.rowCount, 0n)))

    const expected = points
      .toSorted((a, b) => sign * (b.value - a.value) || a.time - b.time)
      .filter((point, _, all) => distinctBy === null || all.find(({ host }) => host === point.host) === point)
      .slice(0, argument)
      .sort((a, b) => a.time - b.time)
    expect([...finish(reducer.finish()).auxiliary[0].values]).toEqual(expected.map(({ position }) => position))
  }
})
