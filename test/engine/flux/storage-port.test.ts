import { expect, test } from 'vitest'
import { compileScript, explainScript, runScript } from '../../../src/engine/flux/index.js'
import { complete, run, SECOND, testContext } from './run-flux.js'

const accepting = () => testContext({ accepts: () => true })
const explain = (script: string, context) => explainScript(compileScript(complete(script)), context)
const print = ({ kind, operands, column, operator, value, regex, isNegated }) =>
  operands
    ? `(${operands.map(print).join(` ${kind} `)})`
    : [isNegated && 'not', column, operator ?? kind, value ?? regex].filter(Boolean).join(' ')

test.each([
  ['r["a"] == v.x or 1.5 < r._value', '(a == y or _value > 1.5)', false],
  ['contains(value: r.a, set: ["b", v.x]) and not exists r.c', '((a == b or a == y) and not c exists)', false],
  ['"b" != r.a', '(a exists and a != b)', false],
  ['if v.x == "all" then true else is(r: r, text: v.x)', 'a == y', false],
  ['r.a !~ /b/ and r._value * 2.0 > 1.0', 'not a match b', true],
  ['r.a == "b" or r._time > now()', '', true],
])('the filter %s offers %s', async (condition, offered, hasStep) => {
  const context = accepting()
  const plan = await explain(
    `v = {x: "y"} is = (r, text) => r.a == text raw |> filter(fn: (r) => ${condition})`,
    context,
  )
  expect(
    context.seen.pushed
      .slice(1)
      .map(({ predicate }) => print(predicate))
      .join(),
  ).toBe(offered)
  expect(plan.includes('  step: filter')).toBe(hasStep)
})

test('the step tests only the conditions that storage has declined', async () => {
  const context = testContext({ accepts: ({ kind, predicate }) => kind === 'range' || predicate?.column === 'absent' })
  expect(await run('ramp |> filter(fn: (r) => r.absent != "a" and r._value > 4)', context)).toBe('_time:50 _value:5')
})

test.each([
  ['raw |> group() |> yield() |> last() |> yield(name: "l")', 'group,aggregate'],
  ['raw |> aggregateWindow(every: 1m, fn: (column, tables=<-) => tables |> max(column))', 'window'],
  ['raw |> aggregateWindow(every: 1m, period: 2m, fn: mean)', ''],
  ['raw |> max(column: "_time")', ''],
  ['raw |> filter(fn: (r) => true, onEmpty: "keep")', ''],
  ['raw |> v1.fieldsAsCols() |> limit(n: 1)', 'pivot,limit'],
  ['schema.tagValues(bucket: "b", tag: "host")', 'filter,keys'],
])('%s offers %s', async (script, kinds) => {
  const context = accepting()
  await explain(script, context)
  expect(
    context.seen.pushed
      .slice(1)
      .map(({ kind }) => kind)
      .join(),
  ).toBe(kinds)
})

test.each([
  ['toInt()', true],
  ['cumulativeSum()', false],
  ['to(bucket: "x")', false],
])('before %s, windows may be coarser: %s', async (step, allowsWiderWindows) => {
  const context = accepting()
  await run(`raw |> ${step}`, context)
  expect(context.seen.uses).toEqual([allowsWiderWindows])
})

test('to runs once, makes tags of strings, and skips null and NaN', async () => {
  const context = testContext()
  await run(
    `w = gaps |> map(fn: (r) => ({r with _measurement: "m", _field: "f", site: "s", n: 1, _value: math.sqrt(x: r._value - 4.0)})) |> to(bucket: "x")
    union(tables: [w, w])`,
    context,
  )
  expect(context.seen.written).toMatchObject([
    {
      measurement: 'm',
      tags: [['site', 's']],
      rowCount: 1,
      timestamps: BigInt64Array.of(40n * SECOND),
      fields: [{ name: 'f', column: { values: Float64Array.of(2) } }],
    },
  ])
})

test('an assigned to runs, but never for a plan', async () => {
  const context = testContext()
  const script = 'w = raw |> to(bucket: "x", fieldFn: (r) => ({h: r.host}))'
  await explain(`${script} |> findRecord(fn: (key) => true, idx: 0)`, context)
  expect(context.seen.written).toEqual([])
  await run(script, context)
  expect(context.seen.written.map(({ tags, fields }) => [tags, fields[0].column.values])).toEqual([
    [[], ['a', 'a']],
    [[], ['b']],
  ])
})

test('a client that leaves closes the source and frees the memory', async () => {
  const context = testContext({ chunkRows: 1 })
  for await (const { kind } of runScript(compileScript(complete('ramp |> toInt()')), context))
    if (kind === 'chunk') break
  expect([context.seen.openCount, context.pace.memory.heldBytes]).toEqual([0, 0])
})
