// Stands in for a server with the fault that the check has to find: while it answers a query it serves nobody else.
import http from 'node:http'

const BUSY_MS = 700

/** The check counts CPU time, of which a busy machine gives little. */
const cpuMs = () => (process.cpuUsage().user + process.cpuUsage().system) / 1000

const server = http.createServer((request, response) => {
  const isQuery = request.url.startsWith('/query')
  if (isQuery) for (const end = cpuMs() + BUSY_MS; cpuMs() < end;);
  // The rest comes later, so that pings have gone out meanwhile.
  setTimeout(() => response.end('{}'), isQuery ? 100 : 0)
})
// Under load the busy loop outlasts Node's 5 s, which would then close the connection of a waiting ping.
server.keepAliveTimeout = 0
server.listen(0, '127.0.0.1', () => process.send(server.address().port))
