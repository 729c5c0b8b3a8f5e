/**
 * How each server is started and asked: the real influxd with its default limits and the tsi1 index, VictoriaMetrics with its
 * defaults (it takes influxd's writes and answers in PromQL), and ours.
 */
import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { StartPurpose } from './bench-server.js'
import { queryPath } from './http-connection.js'
import type { Question } from './query-families.js'
import { timeCommand } from './time-command.js'

export const DATABASE = 'benchmark'
export const VICTORIA_METRICS = 'victoria-metrics'

export type StartRequest = {
  folder: string
  dataDir: string
  port: number
  purpose: StartPurpose
  stallPath: string
}
export type StartCommand = { file: string; args: string[]; env: Record<string, string> }

export type ServerKind = {
  name: string
  hasStallProbe: boolean
  hasInfluxql: boolean
  isProfiled?: true
  command(request: StartRequest): StartCommand
  /** Merges all files now. Absent: the server does so by itself when it is started to settle. */
  compact?(port: number): Promise<unknown>
  /** What to GET; undefined when this server has no words for the question. */
  pathOf(question: Question): string | undefined
}

const INFLUXQL = {
  hasInfluxql: true,
  pathOf: ({ text }: Question) => queryPath(DATABASE, text),
}

export function influxd(name: string): ServerKind {
  return {
    name,
    hasStallProbe: false,
    ...INFLUXQL,
    command({ folder, dataDir, port, purpose }) {
      const configPath = join(folder, 'influxd.toml')
      writeFileSync(configPath, influxdConfig(dataDir, port, purpose))
      return { file: 'influxd', args: ['-config', configPath], env: {} }
    },
  }
}

export function isVictoriaInstalled(): boolean {
  return spawnSync(VICTORIA_METRICS, ['-version']).error === undefined
}

export function victoriaMetrics(): ServerKind {
  return {
    name: VICTORIA_METRICS,
    hasStallProbe: false,
    hasInfluxql: false,
    command: ({ dataDir, port }) => ({
      file: VICTORIA_METRICS,
      args: [`-storageDataPath=${dataDir}`, `-httpListenAddr=127.0.0.1:${port}`, '-retentionPeriod=100y'],
      env: {},
    }),
    pathOf({ range }) {
      if (range === undefined) return undefined
      const { query, startS, endS, stepS } = range
      return `/api/v1/query_range?query=${encodeURIComponent(query)}&start=${startS}&end=${endS}&step=${stepS}`
    },
  }
}

/** @param profileDir where the server leaves processor profiles; undefined for none */
export function hyperbyte(repository: string, profileDir: string | undefined): ServerKind {
  const profileArgs = profileDir === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${profileDir}`]
  return {
    name: 'hyperbyte',
    hasStallProbe: true,
    compact: (port) =>
      timeCommand(repository, ['debug', 'compact', '--yes', '--wait', '--host', `http://127.0.0.1:${port}`]),
    ...INFLUXQL,
    command: ({ dataDir, port, purpose, stallPath }) => ({
      file: process.execPath,
      args: [
        ...profileArgs,
        `--import=${new URL('./stall-probe.js', import.meta.url)}`,
        join(repository, 'bin/run.js'),
        'serve',
        ...['--data-dir', dataDir, '--bind', `127.0.0.1:${port}`],
      ],
      env: { BENCH_STALL_FILE: stallPath, ...HYPERBYTE_OPTIONS[purpose] },
    }),
  }
}

/** The probe wakes a server 200 times a second. */
export function withoutStallProbe(kind: ServerKind): ServerKind {
  return {
    ...kind,
    hasStallProbe: false,
    command(request) {
      const { args, ...rest } = kind.command(request)
      return { ...rest, args: args.filter((arg) => !arg.endsWith('stall-probe.js')) }
    },
  }
}

/** Ours on one core, with `memory.limit = "512m"`. Needs `taskset`. */
export function onSmallMachine(kind: ServerKind): ServerKind {
  const core = /Cpus_allowed_list:\s+(\d+)/.exec(readFileSync('/proc/self/status', 'utf8'))![1]!
  return {
    ...kind,
    command(request) {
      const { file, args, env } = kind.command(request)
      return { file: 'taskset', args: ['-c', core, file, ...args], env: { ...env, HYPERBYTE_MEMORY_LIMIT: '512m' } }
    },
  }
}

export function withEnvironment(kind: ServerKind, more: Record<string, string>): ServerKind {
  return {
    ...kind,
    command(request) {
      const { env, ...rest } = kind.command(request)
      return { ...rest, env: { ...env, ...more } }
    },
  }
}

/** A node of a cluster. `join` is the address of another one; undefined: it founds the cluster. */
export function memberOf(kind: ServerKind, address: string, join: string | undefined): ServerKind {
  return {
    ...kind,
    command(request) {
      const { args, ...rest } = kind.command(request)
      return { ...rest, args: [...args, '--cluster', address, ...(join === undefined ? [] : ['--join', join])] }
    },
  }
}

function influxdConfig(dataDir: string, port: number, purpose: StartPurpose): string {
  return `
reporting-disabled = true
bind-address = "127.0.0.1:0"
[meta]
  dir = "${dataDir}/meta"
[data]
  dir = "${dataDir}/data"
  wal-dir = "${dataDir}/wal"
  index-version = "tsi1"
  query-log-enabled = false
${INFLUXD_DATA_OPTIONS[purpose]}
[http]
  bind-address = "127.0.0.1:${port}"
  log-enabled = false
[monitor]
  store-enabled = false
`
}

const INFLUXD_DATA_OPTIONS = {
  serve: '',
  settle: '  cache-snapshot-write-cold-duration = "1s"\n  compact-full-write-cold-duration = "2s"',
  'keep-wal': '  cache-snapshot-memory-size = "1g"\n  cache-max-memory-size = "4g"',
} satisfies Record<StartPurpose, string>

const HYPERBYTE_OPTIONS = {
  serve: {},
  settle: {},
  'keep-wal': {
    HYPERBYTE_DATA_CACHE_MAX_MEMORY_SIZE: '4g',
    HYPERBYTE_DATA_CACHE_SNAPSHOT_MEMORY_SIZE: '1g',
    HYPERBYTE_DATA_WAL_MAX_SIZE: '4g',
    HYPERBYTE_DATA_FLUSH_AGE_MAX: '1h',
  },
} satisfies Record<StartPurpose, Record<string, string>>
