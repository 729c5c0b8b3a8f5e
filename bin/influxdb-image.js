#!/usr/bin/env node
// The entry of the image that replaces influxdb:1.8, where it is also installed as influxd, influx, influx_inspect and hyperbyte.

// With a listener, Node holds a signal until this file has ended. By then, run.js has added the real listeners.
const SIGNALS = ['SIGHUP', 'SIGINT', 'SIGTERM']
const hold = () => {}
for (const signal of SIGNALS) process.on(signal, hold)

const load = require('./load-bundle.js').loadBundle()
load('./start-image.js').startImage(require('node:path').dirname(__dirname), (args) => {
  process.argv.splice(2, Infinity, ...args)
  require('./run.js')
})
for (const signal of SIGNALS) process.off(signal, hold)
