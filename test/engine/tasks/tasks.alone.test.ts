import { writeFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { type Lab, openLab } from '../../operations/backup/timelines/open-lab.js'
import { startCluster, startProcess } from '../../operations/backup/timelines/sites.js'
import { runHere } from '../../support/run-here.js'

const TICKS = `import "array"
option task = {name: "ticks", every: 1s}
array.from(rows: [{_measurement: "temp", _field: "v", _time: now(), _value: int(v: now()) / 1000000000}]) |> to(bucket: "db")`

async function run({ folder, servers }: Lab, line: string) {
  const args = line.replace(/@(\w+)/g, (_, name) => servers.get(name)!.urls()[0]).split(' ')
  const { exit, stdout, stderr } = await runHere([...args, '--json'], { cwd: folder })
  expect(exit, stdout + stderr).toBe(0)
  return JSON.parse(stdout)
}

async function begin(lab: Lab): Promise<void> {
  await lab.start('live')
  await lab.ask('live', 'CREATE DATABASE db')
  writeFileSync(lab.pathOf('ticks.flux'), TICKS)
  await run(lab, 'task create ticks.flux --host @live')
  await expectEachSecond(lab, 'live')
}

async function expectEachSecond({ ask }: Lab, name: string): Promise<void> {
  const nowS = Date.now() / 1000
  await expect.poll(async () => (await ask(name, 'SELECT last(v) FROM temp'))[0]).toBeGreaterThan(nowS)
  const seconds = await ask(name, 'SELECT v FROM temp')
  expect(seconds).toEqual(seconds.map((_, i) => seconds[0] + i))
}

test('a task runs each second across a kill, both kinds of restore, and a backfill', async () => {
  const lab = openLab(startProcess)
  await begin(lab)
  await lab.succeed('backup @live')
  await lab.stop('live', true)
  await lab.start('live')
  await expectEachSecond(lab, 'live')
  await lab.succeed('backup @live --log')
  await lab.succeed('restore --at latest --into restored')
  for (const name of ['restored', 'merged', 'copy']) await lab.start(name)
  await lab.succeed('restore @merged --temp-dir .')
  await run(lab, 'backfill run --source @live --to @copy')
  expect((await run(lab, 'task list --host @copy')).tasks).toMatchObject([{ name: 'ticks', status: 'inactive' }])
  await run(lab, 'task update ticks --status active --host @copy')
  for (const name of ['restored', 'merged', 'copy']) await expectEachSecond(lab, name)
})

test('the next leader goes on with a task', async () => {
  const lab = openLab(startCluster)
  await begin(lab)
  const { leader } = await (await fetch(`${lab.servers.get('live')!.urls()[0]}/api/v1/cluster`)).json()
  await lab.servers.get('live')!.toggleOutage!(leader)
  await expectEachSecond(lab, 'live')
})
