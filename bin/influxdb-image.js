#!/usr/bin/env node
// The entry of the image that replaces influxdb:1.8, where it is also installed as influxd, influx and hyperbyte.
// It translates the command line, becomes the owner of the volume, and runs the program in this process, which gets the signals.
const { existsSync, statSync } = require('node:fs')
const { basename, join } = require('node:path')

const PROGRAMS = ['influxd', 'influx', 'hyperbyte']
const CONFIG = '/etc/influxdb/influxdb.conf'

const args = translate(basename(process.argv[1]), process.argv.slice(2))
process.argv.splice(2, Infinity, ...args)
if (existsSync(CONFIG)) process.env.INFLUXDB_CONFIG_PATH ||= CONFIG
if (process.getuid() === 0 && ['serve', 'doctor'].includes(args[0])) becomeOwner(process.env)
require('./run.js')

function translate(program, words) {
  if (program === 'hyperbyte') return words
  if (program === 'influx') return ['shell', ...words]
  const [first = '-', ...rest] = words
  if (PROGRAMS.includes(basename(first))) return translate(basename(first), rest)
  if (first === 'run' || first.startsWith('-')) {
    return ['serve', ...(first === 'run' ? rest : words).map((word) => word.replace(/^-config\b/, '--config'))]
  }
  if (program !== 'influxd') return words
  process.stderr.write(`this image has no "influxd ${first}"; "hyperbyte help" lists its commands\n`)
  process.exit(2)
}

/** The folders in the volume come first: an influxd that ran as root has left root's files in a directory of any owner. */
function becomeOwner({ HYPERBYTE_DATA_DIR: dataDir = '', HYPERBYTE_FROM_INFLUXDB: volume = '' }) {
  const place = [dataDir, join(volume, 'meta'), volume].find((path) => existsSync(path))
  if (place === undefined) return
  const { uid, gid } = statSync(place)
  if (uid === 0) return
  // Further groups stay, because they may give access to a certificate.
  process.setgroups(process.getgroups().filter((group) => group !== 0))
  process.setgid(gid)
  process.setuid(uid)
  // The new user may not search root's home for a configuration.
  process.env.HOME = '/'
}
