/** A request for each method of each route. */

const DELETION = '{"start":"2000-01-01T00:00:00Z","stop":"2000-01-02T00:00:00Z"}'
/** One query for the milliseconds 1 to 2, in protobuf, as one literal of Snappy. */
const REMOTE_READ = encodeURIComponent('\x06\x14\x0a\x04\x08\x01\x10\x02')
const CHECKPOINT = `/api/v1/checkpoints/${'0'.repeat(32)}`

/**
 * The status for each client of access.test.ts, then method, target and URL-encoded body. Any status but 401 and 403 means that the client was let in: some
 * requests are incomplete, so that they change nothing.
 */
const HTTP = `
  401 401 401 403 204 204  POST /write?db=db m v=1
  401 401 401 403 204 204  POST /api/v2/write?bucket=db m v=1
  401 401 401 403 204 204  POST /api/v3/write_lp?db=db m v=1
  401 401 401 403 204 204  POST /api/v1/prom/write?db=db
  401 401 401 200 403 200  POST /api/v1/prom/read?db=db ${REMOTE_READ}
  401 401 401 403 200 200  POST /api/v2/delete?bucket=db ${DELETION}
  401 401 401 200 403 200  GET /query?db=db&q=SELECT+*+FROM+cpu
  401 401 401 403 403 200  POST /query {"query":"CREATE DATABASE other"}
  401 401 401 200 400 200  GET /sql?db=db&q=SELECT+*+FROM+cpu
  401 401 401 200 400 200  POST /sql?db=db SELECT * FROM cpu
  401 401 401 200 403 200  GET /api/v3/query_influxql?db=db&q=SELECT+*+FROM+cpu
  401 401 401 200 403 200  POST /api/v3/query_influxql {"db":"db","q":"SELECT * FROM cpu"}
  401 401 401 400 400 400  GET /api/v3/query_sql?db=db
  401 401 401 400 400 400  POST /api/v3/query_sql {"db":"db"}
  401 401 401 400 400 400  POST /arrow.flight.protocol.FlightService/DoGet
  401 401 401 200 200 200  GET /api/v3/configure/database
  401 401 401 403 403 409  POST /api/v3/configure/database {"db":"db"}
  401 401 401 403 403 200  PUT /api/v3/configure/database {"db":"db"}
  401 401 401 404 404 404  DELETE /api/v3/configure/database?db=none
  401 401 401 403 403 200  DELETE /api/v3/configure/database/retention_period?db=db
  401 401 401 200 404 200  POST /api/v2/query {"query":"from(bucket:\\"db\\")|>range(start:0)"}
  401 401 401 200 200 200  GET /api/v2/dbrps
  401 401 401 404 404 404  POST /api/v2/dbrps
  401 401 401 404 404 404  GET /api/v2/dbrps/0
  401 401 401 404 404 404  PATCH /api/v2/dbrps/0
  401 401 401 400 400 400  DELETE /api/v2/dbrps/0
  401 401 401 405 405 405  POST /api/v2/dbrps/0
  401 401 401 405 405 405  PUT /api/v2/dbrps/0
  401 401 401 200 200 200  GET /api/v2/orgs
  401 401 401 405 405 405  POST /api/v2/orgs
  401 401 401 200 200 200  GET /api/v2/orgs/0000000000000001
  401 401 401 403 403 405  PATCH /api/v2/orgs/0000000000000001
  401 401 401 405 405 405  DELETE /api/v2/orgs/0000000000000001
  401 401 401 403 403 404  POST /api/v2/orgs/0000000000000001/members
  401 401 401 200 200 200  GET /api/v2/orgs/0000000000000001/members
  401 401 401 200 200 200  GET /api/v2/resources
  401 401 401 404 404 404  GET /api/v2/backup/metadata
  401 401 401 404 404 404  POST /api/v2/restore/kv
  401 401 401 405 405 405  PUT /api/v2/orgs/0000000000000001
  401 401 401 405 405 405  POST /api/v2/buckets/db%2Fautogen/labels
  401 401 401 405 405 405  PUT /api/v2/buckets/db%2Fautogen
  401 401 401 403 403 200  GET /api/v1/influxdb-version
  401 401 401 403 403 400  POST /api/v1/influxdb-version
  401 401 401 200 200 200  GET /api/v2/authorizations
  401 401 401 400 400 400  POST /api/v2/authorizations
  401 401 401 200 200 200  GET /api/v2/telegrafs
  401 401 401 403 403 400  POST /api/v2/telegrafs
  401 401 401 404 404 404  GET /api/v2/telegrafs/0
  401 401 401 404 404 404  PUT /api/v2/telegrafs/0
  401 401 401 404 404 404  DELETE /api/v2/telegrafs/0
  401 401 401 405 405 405  PATCH /api/v2/telegrafs/0
  401 401 401 405 405 405  POST /api/v2/telegrafs/0
  401 401 401 200 200 200  GET /api/v2/users
  401 401 401 403 403 400  POST /api/v2/users
  401 401 401 200 200 200  GET /api/v2/me
  401 401 401 405 405 405  POST /api/v2/me
  401 401 401 403 403 200  GET /private/legacy/authorizations
  401 401 401 403 403 400  POST /private/legacy/authorizations
  401 401 401 404 404 404  GET /api/v2/authorizations/0
  401 401 401 404 404 404  PATCH /api/v2/authorizations/0
  401 401 401 404 404 404  DELETE /api/v2/authorizations/0
  401 401 401 405 405 405  POST /api/v2/authorizations/0
  401 401 401 405 405 405  PUT /api/v2/authorizations/0
  401 401 401 404 404 404  GET /api/v2/users/0
  401 401 401 403 403 404  PATCH /api/v2/users/0
  401 401 401 403 403 404  DELETE /api/v2/users/0
  401 401 401 404 404 404  POST /api/v2/users/0000000000000000/password
  401 401 401 404 404 404  PUT /api/v2/users/0000000000000000/password
  401 401 401 403 403 400  PUT /api/v2/me/password
  401 401 401 405 405 405  GET /api/v2/me/password
  401 401 401 405 405 405  POST /api/v2/me/password
  401 401 401 405 405 405  PATCH /api/v2/me/password
  401 401 401 405 405 405  DELETE /api/v2/me/password
  401 401 401 403 403 404  GET /private/legacy/authorizations/0
  401 401 401 403 403 404  PATCH /private/legacy/authorizations/0
  401 401 401 403 403 404  DELETE /private/legacy/authorizations/0
  401 401 401 403 403 404  POST /private/legacy/authorizations/0000000000000000/password
  401 401 401 405 405 405  PUT /private/legacy/authorizations/0
  200 200 200 200 200 200  GET /api/v2/setup
  422 422 422 422 422 422  POST /api/v2/setup
  200 200 200 200 200 200  GET /api/v1/session
  401 401 401 200 200 200  POST /api/v1/session
  200 200 200 200 200 200  DELETE /api/v1/session
  401 401 401 204 204 204  POST /api/v2/signin
  401 401 401 204 204 204  POST /api/v2/signout
  401 401 401 200 200 200  GET /api/v2/tasks
  401 401 401 403 400 400  POST /api/v2/tasks
  401 401 401 404 404 404  GET /api/v2/tasks/0
  401 401 401 404 404 404  POST /api/v2/tasks/0/runs
  401 401 401 404 404 404  PATCH /api/v2/tasks/0
  401 401 401 404 404 404  DELETE /api/v2/tasks/0
  401 401 401 404 404 404  GET /api/v2/tasks/0/logs
  401 401 401 404 404 404  DELETE /api/v2/tasks/0/runs/0
  401 401 401 404 404 404  POST /api/v2/tasks/0/runs/0/retry
  401 401 401 405 405 405  PUT /api/v2/tasks/0
  401 401 401 400 403 400  GET /api/v1/changes?db=db
  401 401 401 403 403 400  GET /api/v1/changes?db=other
  401 401 401 403 403 400  GET /api/v1/changes
  401 401 401 200 200 200  GET /api/v2/buckets
  401 401 401 403 403 201  POST /api/v2/buckets {"name":"db/new"}
  401 401 401 200 200 200  GET /api/v2/buckets/db%2Fnew
  401 401 401 404 404 200  GET /api/v2/buckets/other%2Fautogen
  401 401 401 403 403 200  PATCH /api/v2/buckets/db%2Fnew {"retentionRules":[]}
  401 401 401 403 204 404  DELETE /api/v2/buckets/db%2Fnew
  204 204 204 204 204 204  GET /ping
  204 204 204 204 204 204  HEAD /ping
  204 204 204 204 204 204  GET /status
  204 204 204 204 204 204  HEAD /status
  200 200 200 200 200 200  GET /health
  200 200 200 200 200 200  HEAD /health
  200 200 200 200 200 200  GET /health/ready
  200 200 200 200 200 200  HEAD /health/ready
  200 200 200 200 200 200  GET /ready
  200 200 200 200 200 200  HEAD /ready
  401 401 401 200 200 200  GET /metrics
  401 401 401 200 200 200  HEAD /metrics
  401 401 401 200 200 200  GET /stats
  401 401 401 200 200 200  GET /debug/vars
  401 401 401 200 200 200  GET /debug/requests?seconds=0
  401 401 401 200 200 200  GET /api/v1/continuous-queries
  401 401 401 403 403 200  GET /api/v1/top
  401 401 401 403 403 404  GET /api/v1/cluster
  401 401 401 403 403 404  POST /api/v1/cluster
  401 401 401 403 403 200  GET /api/v1/tokens
  401 401 401 403 403 400  POST /api/v1/tokens
  401 401 401 403 403 400  PATCH /api/v1/tokens
  401 401 401 403 403 404  DELETE /api/v1/tokens
  401 401 401 403 403 200  GET /api/v1/hashes
  401 401 401 200 200 200  GET /api/v1/aliases
  401 401 401 403 403 400  POST /api/v1/aliases
  401 401 401 403 403 200  POST /api/v1/delete-mark?db=db
  401 401 401 403 403 200  GET /api/v1/debug/server
  401 401 401 403 403 404  GET /api/v1/cluster?diff=1,2
  401 401 401 403 403 200  GET /api/v1/log
  401 401 401 403 403 400  POST /api/v1/log
  401 401 401 403 403 204  DELETE /api/v1/log
  401 401 401 403 403 200  GET /api/v1/backups
  401 401 401 403 403 400  POST /api/v1/backups
  401 401 401 403 403 400  POST /api/v1/unfinished-restores
  401 401 401 403 403 204  DELETE /api/v1/unfinished-restores?db=none
  401 401 401 403 403 400  GET /api/v1/move
  401 401 401 403 403 400  POST /api/v1/move
  401 401 401 403 403 400  POST /api/v1/write-pauses
  401 401 401 403 403 409  PATCH /api/v1/write-pauses?id=none
  401 401 401 403 403 204  DELETE /api/v1/write-pauses?id=none
  401 401 401 403 403 400  GET /api/v1/clickhouse/backup
  401 401 401 403 403 400  POST /api/v1/clickhouse/backup
  401 401 401 403 403 400  POST /api/v1/clickhouse/shards
  401 401 401 403 403 200  GET /api/v1/events
  401 401 401 403 403 200  GET /api/v1/jobs
  401 401 401 403 403 409  POST /api/v1/jobs/cancel?id=99
  401 401 401 403 403 409  POST /api/v1/cluster/cancel?node=1&query=99
  401 401 401 403 403 200  GET /api/v1/statements
  401 401 401 403 403 200  POST /api/v1/statements/forget
  401 401 401 200 403 200  GET /api/v1/measurements?db=db
  401 401 401 200 403 200  GET /api/v1/columns?db=db&measurement=cpu
  401 401 401 200 200 200  POST /api/v1/effect {"language":"influxql","query":"SHOW DATABASES"}
  401 401 401 403 403 404  GET /api/v1/faults
  401 401 401 403 403 404  POST /api/v1/faults
  401 401 401 403 403 404  DELETE /api/v1/faults
  401 401 401 403 403 200  POST /api/v1/compact
  401 401 401 403 403 404  GET /api/v1/debug/nothing
  401 401 401 403 403 404  POST /api/v1/debug/nothing
  401 401 401 403 403 400  GET /api/v1/debug/tier
  401 401 401 403 403 400  GET /api/v1/debug/tier-owners
  401 401 401 403 403 400  POST /api/v1/debug/tier-move
  401 401 401 403 403 400  POST /api/v1/debug/tier-recall
  401 401 401 403 403 400  POST /api/v1/debug/tier-claim
  401 401 401 403 403 400  POST /api/v1/debug/tier-purge
  401 401 401 403 403 201  POST /api/v1/checkpoints
  401 401 401 403 403 405  GET /api/v1/checkpoints
  401 401 401 403 403 405  DELETE /api/v1/checkpoints
  401 401 401 403 403 404  GET ${CHECKPOINT}
  401 401 401 403 403 404  POST ${CHECKPOINT}
  401 401 401 403 403 404  DELETE ${CHECKPOINT}
`

export const ROWS = HTTP.trim()
  .split('\n')
  .map((line) => {
    const [, statuses, method, target, body = ''] = /^\s*([\d ]+?) +([A-Z]+) (\S+) ?(.+)?$/.exec(line)!
    return { statuses, method, target, body: decodeURIComponent(body) }
  })
