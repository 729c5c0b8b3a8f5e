import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { PACKAGES, PRELUDE } from '../../../src/engine/flux/packages/library.js'
import { renderFluxManual } from '../../../src/engine/flux/packages/render-manual.js'
import { parseScript } from '../../../src/engine/flux/syntax/parse-script.js'
import { EXAMPLES } from './examples/read-examples.js'
import { complete, run, testContext } from './run-flux.js'

test.each(EXAMPLES.map(({ script, expected }) => [script, expected]))(
  'with chunks of any length: %s',
  async (script, expected) => {
    for (const chunkRows of [8192, 1, 2]) {
      const result = run(script, testContext({ chunkRows }))
      if (expected[0] === '!')
        await expect(result).rejects.toMatchObject({
          code: 'invalid',
          message: expect.stringContaining(expected.slice(2)),
        })
      else expect(await result).toBe(expected)
    }
  },
)

test('each function has an example', () => {
  const all = EXAMPLES.map(({ script }) => script).join('\n')
  const { imports } = parseScript(
    complete(all)
      .match(/^import .*/gm)!
      .join('\n'),
  )
  const owners = new Map(imports.map(({ name, path }) => [name, PACKAGES.get(path)!.members]))
  const called = new Set(
    [...all.matchAll(/(?:(\w+)\.)?(\w+)\(/g)].map(([, owner, name]) => (owners.get(owner) ?? PRELUDE).get(name)),
  )
  const members = [...PACKAGES.values()].flatMap((each) => [...each.members])
  expect(members.filter(([, value]) => value.type === 'function' && !called.has(value)).map(([name]) => name)).toEqual(
    [],
  )
})

test('docs/reference/flux-functions.md has the tables that the declarations make', () => {
  const page = readFileSync(new URL('../../../docs/reference/flux-functions.md', import.meta.url), 'utf8')
  // When this fails: npm run build && node scripts/write-flux-manual.mjs
  expect(page.slice(page.indexOf('\n## Limits') + 1)).toBe(renderFluxManual())
})
