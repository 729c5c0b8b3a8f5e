/** The image's entry in a stack of influxdb:2. Only the folder `influxdb2` is a mount, so `influxdb` must stay empty. */

import { mkdirSync, readdirSync } from 'node:fs'
import { expect, test } from 'vitest'
import { folderWith } from '../operations/influx-files/make-influx-files.js'
import { clientFor, expectMigrated } from '../operations/influx-files/version2/expect-migrated.js'
import { directoryOf, idOf, login, may, OWNER, TOKENS } from '../operations/influx-files/version2/make-version2.js'
import { openImage } from './open-image.js'

const INIT = {
  MODE: 'setup',
  USERNAME: 'ada',
  PASSWORD: 'secret',
  ORG: 'family',
  BUCKET: 'home',
  ADMIN_TOKEN_FILE: 'token',
}

function openStack(init: Record<string, string> = INIT) {
  const variables = Object.fromEntries(
    Object.entries(init).map(([word, value]) => [`DOCKER_INFLUXDB_INIT_${word}`, value]),
  )
  const image = openImage(variables, 'influxdb')
  const mount = `${image.volume}2`
  mkdirSync(mount)
  folderWith({ token: 'chosen-token\n' }, image.cwd)
  return { mount, ...image }
}

test('the variables set up a new volume once', async () => {
  const image = openStack({ RETENTION: '1w', ...INIT })
  for (const sum of ['1', '2']) {
    const server = await image.serve('run --reporting-disabled --http-bind-address 127.0.0.1:0')
    expect(await image.succeed('influx ping')).toBe('OK\n')
    const client = clientFor(server.url, 'chosen-token')
    expect([
      await client.write('home', 'm v=1'),
      await client.sum(),
      await clientFor(server.url, 'other').sum(),
    ]).toEqual([204, sum, 401])
    expect(await server.ask('SHOW RETENTION POLICIES ON home')).toContain('168h0m0s')
    expect(server.log()).not.toContain('chosen-token')
    await server.stop('SIGKILL')
    expect(readdirSync(image.volume)).toEqual([])
  }
  expect(await image.run('influx ping')).toMatchObject({ exit: 4, stdout: '' })
  await image.fail('influx bucket list', 2, 'hyperbyte db')
})

test('old files win over the variables, and authentication outlives them', async () => {
  const image = openStack()
  folderWith(directoryOf(), image.mount)
  image.giveVolumeAway()
  const first = await image.serve()
  await expectMigrated(first.url, 'active')
  expect(await clientFor(first.url, TOKENS.writer).write('home', 'm v=2 2')).toBe(204)
  for (const value of Object.values(TOKENS)) expect(first.log()).not.toContain(value)
  await first.stop('SIGKILL')
  expect(await image.succeed('entry hyperbyte serve --check-influxdb')).toContain('you can delete')
  const changed = directoryOf({ authorizationsv1: { [idOf(99)]: login('later', [may('read')]) } })
  folderWith({ 'influxd.bolt': changed['influxd.bolt'] }, image.mount)
  await image.fail('entry hyperbyte serve --check-influxdb', 8, `token-${idOf(99)}`)
  await image.succeed('rm -r influxdb2/engine influxdb2/influxd.bolt')
  const { url } = await image.serve()
  expect(await image.succeed('influx ping')).toBe('OK\n')
  expect([await clientFor(url, TOKENS.reader).sum(), await clientFor(url, 'chosen-token').sum()]).toEqual(['3', 401])
  expect(readdirSync(image.volume)).toEqual([])
})

test('the first start stops once, with all obstacles', async () => {
  const image = openStack({})
  folderWith(directoryOf({ usersv1: { [OWNER]: { name: 'ada', status: 'inactive' } } }), image.mount)
  folderWith({ 'config.yml': 'tls-cert: "gone.pem"\ntls-key: gone.key # rotated\n' }, image.cwd)
  const { stderr } = await image.run('INFLUXD_CONFIG_PATH=. HYPERBYTE_HTTP_AUTH_ENABLED=false entry influxd')
  for (const part of ['always has authentication', 'gone.pem', 'active tasks would stop: daily', 'no admin'])
    expect(stderr).toContain(part)
  expect(readdirSync(image.mount)).toEqual(['engine', 'influxd.bolt'])
})

test('wrong variables are listed together', async () => {
  const { stderr } = await openStack({ MODE: 'setup', RETENTION: 'long', PASSWORD_FILE: 'gone' }).run('entry influxd')
  for (const part of ['PASSWORD_FILE', 'BUCKET is not set', 'RETENTION must']) expect(stderr).toContain(part)
})

test('a server that began as 1.x keeps its volume beside a stray mount and variables', async () => {
  const image = openStack()
  await image.succeed('rmdir influxdb2; DOCKER_INFLUXDB_INIT_MODE= INFLUXDB_DB=old influxd init; mkdir influxdb2')
  expect(await (await image.serve()).ask('SHOW DATABASES')).toEqual(['old'])
  expect(readdirSync(image.mount)).toEqual([])
})
