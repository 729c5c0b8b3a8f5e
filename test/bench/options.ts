/** The flags of `npm run bench`. */
import { parseArgs } from 'node:util'
import type { LoadShape } from './devops-load.js'

export const PARTS = [
  'ingest',
  'disk',
  'fresh',
  'recent',
  'repeated',
  'slow-reader',
  'growth',
  'shapes',
  'restart',
  'writes',
  'visible',
  'version',
  'victoria',
  'backup',
  'import',
  'backfill',
  'cluster',
  'join',
  'damage',
  'idle',
] as const
/** Only on request: `victoria` needs another server, `cluster` and `idle` take many minutes, the others move whole databases. */
const EXTRA_PARTS: readonly Part[] = ['victoria', 'backup', 'import', 'backfill', 'cluster', 'join', 'damage', 'idle']

export type Part = (typeof PARTS)[number]

export type BenchOptions = {
  parts: ReadonlySet<Part>
  shape: LoadShape
  batchRowCount: number
  connectionCount: number
  roundCount: number
  instanceCount: number
  onceCount: number
  familyBudgetMs: number
  /** Empty: all. */
  familyNames: string[]
  pointSeconds: number
  backupGibibytes: number
  importRowCount: number
  backfillRowCount: number
  leaderKillCount: number
  joinGigabytes: number
  idleSeconds: number
  isReferenceSkipped: boolean
  /** Compare influxd with itself: shows how much of a ratio is noise. */
  isSelfComparison: boolean
  /** Another checkout of this program, built: takes influxd's place. */
  otherDir: string | undefined
  profileDir: string | undefined
}

export const HELP = `usage: npm run bench -- [flags]

Prints a table, and leaves all figures in bench-results/. Takes about half an hour on two cores.

  --only PART[,PART]   ingest, disk, restart; fresh, recent, repeated (queries); slow-reader (memory for a
                       large answer); growth (of reads, with rows and fields); shapes (tz, top, max-select-point
                       and the start, against their plain forms); writes (single points);
                       visible (a point and its query); version (time of --version). Only on request:
                       victoria (beside VictoriaMetrics), backup, import, backfill, and with three nodes:
                       cluster, join, damage, idle
  --hosts N            hosts in the load (1000)
  --hours N            hours in the load, a row each ten seconds (12)
  --quick              100 hosts, 2 hours, one round
  --rounds N           fresh data folders per server (3)
  --instances N        different queries of a family when they are repeated (5)
  --once N             queries of a family when each is asked once (50)
  --family NAME        only this query family, as named in docs/speed.md; may be repeated
  --family-seconds N   time for each query family (6)
  --point-seconds N    time for each round of single-point writes (5)
  --backup-gib N       size of the database that is backed up (1)
  --import-rows N      rows of the Parquet file that is imported (250000)
  --backfill-rows N    rows of ten fields that are copied from influxd (180000)
  --leader-kills N     how often the leader of the cluster is killed (50)
  --join-gb N          data that new nodes copy (5); needs four times as much disk
  --idle-seconds N     how long the idle cluster is watched (300)
  --seed N             another load and other queries (1)
  --skip-influxd       measure only ours
  --self               influxd against influxd
  --beside DIR         another built checkout of ours instead of influxd
  --profile DIR        leave processor profiles of our server in DIR
`

export function parseOptions(args: string[]): BenchOptions | undefined {
  const { values } = parseArgs({
    args,
    options: {
      only: { type: 'string', multiple: true },
      hosts: { type: 'string' },
      hours: { type: 'string' },
      quick: { type: 'boolean', default: false },
      rounds: { type: 'string' },
      instances: { type: 'string', default: '5' },
      once: { type: 'string', default: '50' },
      family: { type: 'string', multiple: true, default: [] },
      'family-seconds': { type: 'string' },
      'point-seconds': { type: 'string' },
      'backup-gib': { type: 'string', default: '1' },
      'import-rows': { type: 'string', default: '250000' },
      'backfill-rows': { type: 'string', default: '180000' },
      'leader-kills': { type: 'string' },
      'join-gb': { type: 'string', default: '5' },
      'idle-seconds': { type: 'string', default: '300' },
      seed: { type: 'string', default: '1' },
      'skip-influxd': { type: 'boolean', default: false },
      self: { type: 'boolean', default: false },
      beside: { type: 'string' },
      profile: { type: 'string' },
      help: { type: 'boolean', default: false },
    },
  })
  if (values.help) return undefined
  const isQuick = values.quick
  return {
    parts: parseParts(values.only ?? []),
    shape: {
      hostCount: parsePositive('hosts', values.hosts ?? (isQuick ? '100' : '1000')),
      hours: parsePositive('hours', values.hours ?? (isQuick ? '2' : '12')),
      seed: parsePositive('seed', values.seed),
    },
    batchRowCount: 5000,
    connectionCount: 4,
    roundCount: parsePositive('rounds', values.rounds ?? (isQuick ? '1' : '3')),
    instanceCount: parsePositive('instances', values.instances),
    onceCount: parsePositive('once', values.once),
    familyBudgetMs: 1000 * parsePositive('family-seconds', values['family-seconds'] ?? (isQuick ? '2' : '6')),
    familyNames: values.family,
    pointSeconds: parsePositive('point-seconds', values['point-seconds'] ?? (isQuick ? '2' : '5')),
    backupGibibytes: parsePositive('backup-gib', values['backup-gib']),
    importRowCount: parsePositive('import-rows', values['import-rows']),
    backfillRowCount: parsePositive('backfill-rows', values['backfill-rows']),
    leaderKillCount: parsePositive('leader-kills', values['leader-kills'] ?? (isQuick ? '5' : '50')),
    joinGigabytes: parsePositive('join-gb', values['join-gb']),
    idleSeconds: parsePositive('idle-seconds', values['idle-seconds']),
    isReferenceSkipped: values['skip-influxd'],
    isSelfComparison: values.self,
    otherDir: values.beside,
    profileDir: values.profile,
  }
}

function parseParts(only: string[]): ReadonlySet<Part> {
  const names = only.flatMap((names) => names.split(','))
  if (names.length === 0) return new Set(PARTS.filter((part) => !EXTRA_PARTS.includes(part)))
  return new Set(
    names.map((name) => {
      const part = PARTS.find((part) => part === name)
      if (part === undefined) throw new Error(`--only ${name}: not one of ${PARTS.join(', ')}`)
      return part
    }),
  )
}

function parsePositive(flag: string, text: string): number {
  const value = Number(text)
  if (!(value > 0)) throw new Error(`--${flag} ${text}: not a positive number`)
  return value
}
