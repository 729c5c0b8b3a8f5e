// Preloaded into a node: its connections to other nodes come from the address in TEST_CALL_FROM. See node-links.ts.
const tls = require('node:tls')

const { connect } = tls
tls.connect = (options, ...rest) => connect({ ...options, localAddress: process.env.TEST_CALL_FROM }, ...rest)
