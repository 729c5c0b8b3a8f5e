import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { listLibraries, printNotices, printSbom } from '../../scripts/build-notices.mjs'

function listWith(license: string | undefined, fileName: string) {
  const root = mkdtempSync(path.join(tmpdir(), 'hyperbyte-notices-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const folder = 'node_modules/@a/b'
  const packages = { [folder]: { version: '1.0.0', license }, 'node_modules/tool': { dev: true } }
  mkdirSync(path.join(root, folder), { recursive: true })
  writeFileSync(path.join(root, folder, fileName), 'Copyright A')
  writeFileSync(path.join(root, 'package-lock.json'), JSON.stringify({ packages }))
  return listLibraries(root, [folder])
}

test('a library that is bundled and installed is listed once, and a build tool is not listed', () => {
  const libraries = listWith('MIT', 'LICENSE.md')
  expect(printNotices(libraries)).toContain('@a/b 1.0.0, MIT\n\nCopyright A')
  expect(JSON.parse(printSbom({ name: 'p', version: '2.0.0', license: 'ISC' }, libraries))).toMatchObject({
    metadata: { component: { purl: 'pkg:npm/p@2.0.0' } },
    components: [{ purl: 'pkg:npm/%40a/b@1.0.0', licenses: [{ license: { id: 'MIT' } }] }],
  })
})

test.each([
  ['GPL-3.0-only', 'LICENSE', 'has the licence GPL'],
  [undefined, 'LICENSE', 'extend ALLOWED'],
  ['MIT', 'README', 'has no licence text'],
])('the licence %s with a file %s fails the build', (license, fileName, fault) => {
  expect(() => listWith(license, fileName)).toThrow(fault)
})
