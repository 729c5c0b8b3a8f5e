import { expect, test } from 'vitest'
import { findInfluxFiles } from '../../../../src/operations/influx-files/find-influx-files.js'
import { folderWith } from '../make-influx-files.js'
import { directoryOf, idOf, login, may, ORG } from './make-version2.js'

const SWITCH = { version2Target: { buckets: [], isSwitch: true } } as const
const OTHER = idOf(3)

const source = () =>
  folderWith(
    directoryOf({
      organizationsv1: { [OTHER]: { name: 'neighbours' } },
      telegrafv1: {
        [idOf(60)]: { name: 'own', orgID: ORG, config: '# own', metadata: { buckets: ['home'] } },
        [idOf(61)]: { name: 'foreign', orgID: OTHER, config: '# foreign' },
        [idOf(62)]: { name: 'huge', orgID: OTHER, config: '#'.repeat(2 ** 20) },
        [idOf(63)]: { name: 'early', orgID: OTHER, plugins: [{ type: 'input', name: 'cpu' }] },
      },
      scraperv2: { [idOf(70)]: { name: 'new target', url: 'http://localhost:8086/metrics' } },
      authorizationsv1: { [idOf(34)]: login('a'.repeat(40), [may('read', { type: 'telegrafs', orgID: ORG })]) },
    }),
  )

test('a token of one organization keeps only its configurations, and one that cannot arrive is a loss', async () => {
  const { telegrafs, tokens, losses } = (await findInfluxFiles({ path: source(), ...SWITCH })).version2!
  expect(telegrafs).toMatchObject([{ text: '# own', buckets: ['home'] }, { text: '# foreign' }])
  expect(tokens.at(-1)!.permissions).toEqual([`read:telegrafs/${idOf(60)}`])
  expect(losses).toEqual([expect.stringMatching(/1 MiB\): huge$/), expect.stringMatching(/plugins.*: early$/)])
})

test('a backfill names the configurations, and the listing for version 1 stays as 0.7.0 has hashed it', async () => {
  const path = source()
  const { warnings } = await findInfluxFiles({ path, version2Target: { buckets: [] } })
  expect(warnings).toContainEqual(expect.stringContaining('Telegraf configurations stay behind (4)'))
  const { tokens: _tokens, tasks: _tasks, ...rest } = (await findInfluxFiles({ path })).version2!
  expect(rest).toStrictEqual({ losses: ['scrapers would stop: new target'] })
})
