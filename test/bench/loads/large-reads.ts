/** Measurements with a field of each type, and the statements that read many of their rows. A row's values are a hash of its number. */

export type ReadLoad = {
  rowCount: number
  /** The rows stay in memory. Otherwise the servers flush and merge them, and start again. */
  isInMemory?: boolean
  lineOf(row: number): string
  /** `$range` is a condition on time, and `$offset` an offset of buckets. Each run has others, so the result cache does not help. */
  statements: readonly string[]
}

export const START_MS = 1_699_288_000_000

function mix(row: number): number {
  const once = Math.imul(row ^ (row >>> 16), 0x45d9f3b)
  const twice = Math.imul(once ^ (once >>> 16), 0x45d9f3b)
  return (twice ^ (twice >>> 16)) >>> 0
}

function lineOf(tags: string, row: number, ms: number): string {
  const r = mix(3 * row + 1)
  const numbers = `f=${(r % 10_007) / 100},g=${(mix(r) % 977) / 10},i=${r % 5003}i,u=${r % 70_001}u,b=${r % 3 === 0}`
  const texts = `state="${['on', 'off', 'idle', 'fault'][(r >>> 8) % 4]}",id="req-${r.toString(36)}"`
  return `m,${tags} ${numbers},${texts} ${START_MS + ms}000000\n`
}

const BY_HOUR = 'time(1h, $offset)'
const OF_EACH_TYPE = [
  ['mean(f)', 'g > 5', `${BY_HOUR}, site`],
  ['sum(i)', 'i > 2500.5', BY_HOUR],
  ['mean(f)', "state = 'on'", `${BY_HOUR}, site`],
  ['count(f)', 'state =~ /^o/', BY_HOUR],
  ['count(f)', "id = 'req-abc'", BY_HOUR],
  ['max(i)', 'b = true', `${BY_HOUR}, site`],
  ['mean(f)', 'f > g', BY_HOUR],
  ['sum(u), mean(u), spread(u)', '', `${BY_HOUR}, site`],
  ['max(f)', '', ''],
  ['min(i)', 'g > 50', 'site'],
  ['stddev(f)', '', `${BY_HOUR}, site`],
  ['stddev(i)', '', ''],
  ['median(i)', '', `${BY_HOUR}, site`],
  ['percentile(f, 95)', '', `${BY_HOUR}, site`],
  ['percentile(f, 99)', '', 'site'],
  ['count(distinct(i))', '', BY_HOUR],
  ['count(distinct(state))', '', BY_HOUR],
  ['count(distinct(id))', '', BY_HOUR],
  ['mode(b), max(b), first(b)', '', BY_HOUR],
  ['last(state), first(id)', '', `${BY_HOUR}, site`],
  ['last(id)', 'f > 99.99', 'site'],
  ['f', 'f > 90', ''],
  ['*', 'i < 50', ''],
  ['f, id', "state = 'fault' AND g > 80", 'site'],
  ['top(f, 3)', 'g > 50', BY_HOUR],
  ['max(f), host', 'g > 50', BY_HOUR],
].map(([selected, condition, groups]) => selectOf('m', selected!, condition!, groups!))

function selectOf(measurement: string, selected: string, condition: string, groups: string): string {
  return `SELECT ${selected} FROM ${measurement} WHERE ${condition && `${condition} AND `}$range${groups && ` GROUP BY ${groups}`}`
}

/** InfluxDB 1 has no unsigned integers, so the reference of these is another checkout. */
export const TYPED_LOADS: Record<string, ReadLoad> = {
  '2500 hosts': {
    rowCount: 2_000_000,
    lineOf: (row) =>
      lineOf(`host=h${row % 2500},site=s${row % 20}`, row, 240_000 * Math.floor(row / 2500) + (mix(row) % 5000)),
    statements: OF_EACH_TYPE,
  },
  '200,000 pods': {
    rowCount: 1_600_000,
    lineOf(row) {
      const pod = 1000 * Math.floor(row / 8000) + (row % 1000)
      return lineOf(
        `host=h${pod % 7000},replica=${Math.floor(pod / 7000)},site=s${pod % 12}`,
        row,
        120_000 * Math.floor(row / 1000) + (row % 1000),
      )
    },
    statements: OF_EACH_TYPE,
  },
  'rows in memory': {
    rowCount: 250_000,
    isInMemory: true,
    lineOf: (row) => lineOf(`host=h${row % 500},site=s${row % 10}`, row, 360_000 * Math.floor(row / 500) + (row % 500)),
    statements: OF_EACH_TYPE,
  },
}

const K6_CALLS = ['mean(value)', 'max(value)', 'median(value)', 'percentile(value, 95)']

export const PANEL_LOADS: Record<string, ReadLoad> = {
  k6: {
    rowCount: 900_000,
    lineOf(row) {
      const r = mix(row)
      const tags = `method=${r % 4 ? 'GET' : 'POST'},name=/api/${(r >>> 4) % 20},status=${(r >>> 12) % 50 ? 200 : 500}`
      return `http_req_duration,${tags} value=${(r >>> 20) % 200 ? 20 + mix(r) / 1e7 : 0} ${START_MS + 2 * row}000000\n`
    },
    statements: ['', 'time(2s, $offset) fill(none)'].flatMap((groups) =>
      K6_CALLS.map((call) =>
        selectOf('http_req_duration', call, 'value > 0', groups).replace(
          '$range',
          `$range AND time < ${START_MS + 1_800_000}ms`,
        ),
      ),
    ),
  },
  '100 hosts': {
    rowCount: 864_000,
    lineOf: (row) =>
      `cpu,host=h${row % 100},region=r${row % 5} usage=${(mix(row) / 2 ** 32) * 100} ${START_MS + 10_000 * Math.floor(row / 100)}000000\n`,
    statements: [
      selectOf('cpu', 'percentile(usage, 95)', '', 'host'),
      selectOf('cpu', 'percentile(usage, 95)', '', 'time(10m, $offset), host fill(none)'),
      selectOf('cpu', 'max(usage), region', '', 'time(10m, $offset), host fill(none)'),
      selectOf('cpu', 'last(usage), region', '', 'time(1h, $offset), host fill(none)'),
      selectOf('cpu', 'last(usage)', "host = 'h7' AND usage > 50", ''),
      selectOf('cpu', 'last(usage)', "host = 'h7' AND usage > 99.9", ''),
    ],
  },
}
