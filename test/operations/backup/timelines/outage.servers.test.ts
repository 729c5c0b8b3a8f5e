import { expect, test } from 'vitest'
import { openLab } from './open-lab.js'
import { startCluster } from './sites.js'

test('a DROP during an outage of the archiving node is listed once, and is undone from the node that was up', async () => {
  const { start, servers, ask, put, mark, succeed, restored } = openLab(startCluster)
  await start('live')
  await ask('live', 'CREATE DATABASE db')
  await put('live', 1)
  await succeed('backup @live --log')
  await servers.get('live')!.toggleOutage!(1)
  const unarchived = await put('live', 2).then(mark)
  await succeed('backup @live --log')
  const at = await put('live', 3).then(mark)
  await ask('live', 'DROP MEASUREMENT temp')
  await succeed('backup @live --log')
  expect(await restored(`--at ${at}`)).toEqual([1, 2, 3])

  await servers.get('live')!.toggleOutage!(1)
  const back = await put('live', 4).then(mark)
  await succeed('backup @live --log')
  const { changes } = await succeed('backup list --changes')
  expect(changes).toMatchObject([{ is_reachable: true }])
  for (const moment of [at, changes[0].at]) expect(await restored(`--at ${moment}`)).toEqual([1, 2, 3])
  expect([await restored(`--at ${unarchived}`), await restored(`--at ${back}`)]).toEqual([3, [4]])
  await succeed(`restore @live --at ${changes[0].at} -d db --measurement temp --if-exists merge --temp-dir .`)
  expect(await ask('live', 'SELECT v FROM temp')).toEqual([1, 2, 3, 4])
})

test('when the archiving node is back, the node that stood in is archived once more', async () => {
  const { start, servers, ask, put, mark, succeed, restored } = openLab(startCluster)
  await start('live')
  const { urls, toggleOutage } = servers.get('live')!
  const archive = () => succeed(`backup --log --host ${urls().join(' --host ')}`)
  await ask('live', 'CREATE DATABASE db')
  await put('live', 1).then(archive)
  await toggleOutage!(1)
  await put('live', 2).then(archive)
  await put('live', 3)
  await ask('live', 'DROP MEASUREMENT temp')
  await toggleOutage!(1).then(mark)
  expect(await archive()).toMatchObject({ node: 1 })
  const { changes } = await succeed('backup list --changes')
  expect(await restored(`--at ${changes[0].at}`)).toEqual([1, 2, 3])
})
