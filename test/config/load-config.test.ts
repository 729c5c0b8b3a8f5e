import { describe, expect, test } from 'vitest'
import type { ConfigSources } from '../../src/config/config-sources.ts'
import { ConfigError, loadConfig } from '../../src/config/load-config.ts'
import type { ConfigKey } from '../../src/config/option-table.ts'
import { sharedPlaces } from '../../src/config/read-config.ts'
import { describeOrigin, renderConfig, renderDefaults, renderTemplate } from '../../src/config/render-config.ts'

const GIB = 2 ** 30

function sources(changes: Partial<ConfigSources> = {}): ConfigSources {
  return {
    flags: new Map(),
    environment: {},
    files: [],
    profile: null,
    machine: { memoryBytes: 24 * GIB, cpuCount: 2 },
    readSecretFile: () => {
      throw new Error('no such file')
    },
    ...changes,
  }
}

function file(text: string, path = 'hyperbyte.toml') {
  return { path, text }
}

function faultsOf(changes: Partial<ConfigSources>): readonly string[] {
  try {
    loadConfig(sources(changes))
  } catch (error) {
    if (error instanceof ConfigError) return error.faults
    throw error
  }
  return []
}

describe('precedence', () => {
  const secretOf = (letter: string) => letter.repeat(32)
  const tables = (letter: string, profile: string) =>
    `[http]\nshared-secret = "${secretOf(letter)}"\n[profile.prod.http]\nshared-secret = "${secretOf(profile)}"\n`
  // No command has a flag for a secret; a flag is given to the loader as any other.
  const flag = { flags: new Map<ConfigKey, string>([['http.shared-secret', secretOf('1')]]) }
  const environment = { HYPERBYTE_HTTP_SHARED_SECRET: secretOf('2') }
  const secretFile = { HYPERBYTE_HTTP_SHARED_SECRET_FILE: '/run/secret' }
  const local = file(tables('5', '4'), './hyperbyte.toml')
  const user = file(tables('6', '4'), '~/.config/hyperbyte/config.toml')
  const system = file(tables('7', '4'), '/etc/hyperbyte/hyperbyte.toml')
  const readSecretFile = () => `${secretOf('3')}\n`

  /** Each with everything below it. */
  test.each<[string, Partial<ConfigSources>, string, string]>([
    [
      '1 a flag',
      { ...flag, environment: { ...environment, ...secretFile }, profile: 'prod', files: [local, user, system] },
      secretOf('1'),
      'flag --http.shared-secret',
    ],
    [
      '2 a variable',
      { environment: { ...environment, ...secretFile }, profile: 'prod', files: [local, user, system] },
      secretOf('2'),
      'environment HYPERBYTE_HTTP_SHARED_SECRET',
    ],
    [
      '3 a file that a variable names, without its last line end',
      { environment: secretFile, profile: 'prod', files: [local, user, system] },
      secretOf('3'),
      'environment HYPERBYTE_HTTP_SHARED_SECRET_FILE',
    ],
    [
      '4 a profile, of whichever file',
      { profile: 'prod', files: [file('[http]'), user, system] },
      secretOf('4'),
      'file ~/.config/hyperbyte/config.toml, profile prod',
    ],
    ['5 the file named, or the local one', { files: [local, user, system] }, secretOf('5'), 'file ./hyperbyte.toml'],
    ["6 the user's file", { files: [user, system] }, secretOf('6'), 'file ~/.config/hyperbyte/config.toml'],
    ["7 the system's file", { files: [system] }, secretOf('7'), 'file /etc/hyperbyte/hyperbyte.toml'],
    ['8 the default', {}, '', 'default'],
  ])('%s', (_, changes, secret, origin) => {
    const config = loadConfig(sources({ readSecretFile, ...changes }))
    expect(config.values['http.shared-secret']).toBe(secret)
    expect(describeOrigin(config.origins['http.shared-secret'])).toBe(origin)
  })

  test("the user's file stands before the system's", () => {
    const system = '/etc/hyperbyte/hyperbyte.toml'
    expect(sharedPlaces({ HOME: '/home/ada' })).toEqual(['/home/ada/.config/hyperbyte/config.toml', system])
    expect(sharedPlaces({ HOME: '/home/ada', XDG_CONFIG_HOME: '/x' })).toEqual(['/x/hyperbyte/config.toml', system])
  })

  test('of the names of a variable our own comes first, and the doubled spelling last', () => {
    const doubled = { HYPERBYTEDB__LOGGING__LEVEL: 'debug', HYPERBYTEDB__SERVER__NODE_ID: '3' }
    const alone = loadConfig(sources({ environment: doubled }))
    expect(alone.values['logging.level']).toBe('debug')
    expect(alone.warnings).toEqual(['HYPERBYTEDB__SERVER__NODE_ID has no meaning here; ignored'])
    const both = loadConfig(sources({ environment: { ...doubled, HYPERBYTE_LOGGING_LEVEL: 'warn' } }))
    expect(describeOrigin(both.origins['logging.level'])).toBe('environment HYPERBYTE_LOGGING_LEVEL')
  })

  test('connections take the names of the influx shell after our own', () => {
    const environment = { INFLUX_HOST: 'http://a:1', INFLUX_USERNAME: 'u' }
    expect(loadConfig(sources({ environment })).values['connection.host']).toBe('http://a:1')
    const both = { ...environment, HYPERBYTE_HOST: 'http://b:1' }
    expect(loadConfig(sources({ environment: both })).values['connection.host']).toBe('http://b:1')
  })
})

describe('faults', () => {
  test('every fault of every source is reported at once', () => {
    const faults = faultsOf({
      flags: new Map<ConfigKey, string>([['http.bind-address', 'nowhere']]),
      environment: { HYPERBYTE_HTTP_MAX_BODY_SIZE: 'much', HYPERBYTE_HTTP_AUTH: 'true' },
      files: [file('[coordinator]\nquery-timout = "5s"\n[duckdb]\nthreads = 0\n[data]\nwal-max-size = [1]')],
    })
    expect(faults).toHaveLength(6)
    expect(faults).toContain(
      'hyperbyte.toml: unknown option coordinator.query-timout; did you mean coordinator.query-timeout?',
    )
    expect(faults).toContain('hyperbyte.toml: duckdb.threads "0" is too small: at least 1')
    expect(faults).toContain('unknown option HYPERBYTE_HTTP_AUTH; did you mean HYPERBYTE_HTTP_AUTH_ENABLED?')
  })

  test('a fault in a file counts although a flag hides the value', () => {
    const faults = faultsOf({
      flags: new Map<ConfigKey, string>([['logging.level', 'warn']]),
      files: [file('[logging]\nlevel = "loud"')],
    })
    expect(faults).toEqual(['hyperbyte.toml: logging.level "loud" is not one of trace, debug, info, warn, error'])
  })

  test('a file that is not TOML is named with line and column', () => {
    expect(faultsOf({ files: [file('[http]\nbind-address = ')] })[0]).toMatch(/^hyperbyte\.toml:2:\d+: /)
  })

  test('a wrong secret is not repeated', () => {
    expect(faultsOf({ files: [file('[http]\nshared-secret = 12345')] })[0]).not.toContain('12345')
    const [fault] = faultsOf({ files: [file('[clickhouse]\nurl = "http://a:8123,http://ada:12345@b:8123"')] })
    expect(fault).toContain('"http://a:8123,http://b:8123" is not a list of URLs')
  })

  test('a profile that no file has is a fault', () => {
    expect(faultsOf({ profile: 'prod' })).toEqual(['no file has a table [profile.prod]'])
  })
})

describe('rules between options', () => {
  test.each([':8086', '0.0.0.0:8086', '[::]:8086', 'db1.example.com:8086'])(
    '%s without authentication is refused',
    (address) => {
      const flags = new Map<ConfigKey, string>([['http.bind-address', address]])
      expect(faultsOf({ flags })[0]).toContain('--insecure')
      expect(faultsOf({ flags: new Map([...flags, ['http.insecure', 'true'] as const]) })).toEqual([])
      expect(faultsOf({ flags, environment: { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' } })).toEqual([])
    },
  )

  test('the PostgreSQL listener needs authentication for other machines too', () => {
    const flags = new Map<ConfigKey, string>([['postgres.bind-address', '0.0.0.0:5432']])
    expect(faultsOf({ flags })[0]).toMatch(/^postgres.bind-address .*--insecure/)
    expect(faultsOf({ flags, environment: { HYPERBYTE_HTTP_AUTH_ENABLED: 'true' } })).toEqual([])
  })

  test.each(['127.0.0.1:0', '127.8.9.1:1', 'localhost:8086', '[::1]:8086'])('%s needs no authentication', (address) => {
    expect(faultsOf({ flags: new Map<ConfigKey, string>([['http.bind-address', address]]) })).toEqual([])
  })

  test('a chosen flush size above half of the memory for rows is refused, a default one follows', () => {
    const small = '[data]\ncache-max-memory-size = "48m"\n'
    expect(faultsOf({ files: [file(small + 'cache-snapshot-memory-size = "40m"')] })).toHaveLength(1)
    const { values } = loadConfig(sources({ files: [file(small)] }))
    expect(values['data.cache-snapshot-memory-size']).toBe(24 * 2 ** 20)
  })
})

test('a configuration file of InfluxDB is taken: what means nothing here is a warning', () => {
  const { values, warnings } = loadConfig(
    sources({
      files: [
        file(
          'reporting-disabled = true\n[meta]\n  dir = "/var/lib/influxdb/meta"\n[data]\n  index-version = "inmem"\n  max-values-per-tag = 5\n' +
            '[http]\n  bind-address = "127.0.0.1:9999"\n  max-body-size = 1000\n[[udp]]\n  enabled = false\n',
        ),
      ],
    }),
  )
  expect(values['http.bind-address']).toEqual({ host: '127.0.0.1', port: 9999 })
  expect(values['data.max-values-per-tag']).toBe(5)
  expect(warnings).toEqual([expect.stringMatching(/ignored: reporting-disabled, meta\.dir, data\.index-version$/)])
})

test('the status filters of the access log are a TOML array, or a variable with commas', () => {
  const key = 'http.access-log-status-filters'
  const files = (filters: string) => [file(`[http]\naccess-log-status-filters = ${filters}`)]
  expect(loadConfig(sources({ files: files('["4XX", "503"]') })).values[key]).toEqual(['4XX', '503'])
  const environment = { HYPERBYTE_HTTP_ACCESS_LOG_STATUS_FILTERS: '40x,5xx' }
  expect(loadConfig(sources({ environment })).values[key]).toEqual(['40x', '5xx'])
  expect(faultsOf({ files: files('["4x4"]') })).toEqual([expect.stringContaining('an array of statuses')])
})

test('memory defaults fit a small machine', () => {
  const { values } = loadConfig(sources({ machine: { memoryBytes: GIB, cpuCount: 1 } }))
  const sum =
    values['data.cache-max-memory-size'] +
    values['data.column-cache-size'] +
    values['duckdb.memory-limit'] +
    values['http.max-bodies-in-flight-size']
  expect(sum).toBeLessThan(0.6 * GIB)
})

test('no limit that cuts an answer short without an error is on by default', () => {
  const { values } = loadConfig(sources())
  expect(values['coordinator.max-select-buckets']).toBe(0)
  expect(values['http.max-row-limit']).toBe(0)
})

test('the template sets nothing, and every option in it is right when its mark is taken away', () => {
  const template = renderTemplate({ memoryBytes: 24 * GIB, cpuCount: 2 })
  expect(loadConfig(sources({ files: [file(template)] })).origins['data.dir']).toEqual({ kind: 'default' })
  const used = template.replace(/^# (?=[a-z-]+ = )/gm, '')
  const { origins } = loadConfig(sources({ files: [file(used.slice(0, used.indexOf('# A profile')))] }))
  expect(Object.values(origins).every(({ kind }) => kind === 'file')).toBe(true)
})

test.each([
  ['[http]\nbind-address = “127.0.0.1:1”\n', ':2:16: “ is a typographic quote'],
  ['[\0h\0t\0t\0p\0]\0', 'is written in UTF-16'],
])('of a file that another program has spoilt the cause is told', (text, cause) => {
  expect(() => loadConfig(sources({ files: [file(text)] }))).toThrow(cause)
})

test('a byte order mark is no part of the file', () => {
  const { values } = loadConfig(sources({ files: [file('\uFEFF[http]\nmax-body-size = 7000\n')] }))
  expect(values['http.max-body-size']).toBe(7000)
})

test('other sizes are shares of the memory that the server may take', () => {
  const limited = (limit: string) => loadConfig(sources({ environment: { HYPERBYTE_MEMORY_LIMIT: limit } })).values
  expect(limited('4g')['duckdb.memory-limit']).toBe(GIB)
  expect(limited('8g')['duckdb.memory-limit']).toBe(2 * GIB)
  expect(loadConfig(sources()).values['duckdb.memory-limit']).toBe(4.5 * GIB)
})

test('parts that are larger than the whole are refused', () => {
  const environment = { HYPERBYTE_MEMORY_LIMIT: '1g', HYPERBYTE_DUCKDB_MEMORY_LIMIT: '2g' }
  expect(() => loadConfig(sources({ environment }))).toThrow('memory.limit is less than the sum of')
})

test('a node of a cluster knows where it listens and whom it joins', () => {
  const environment = {
    HYPERBYTE_CLUSTER_BIND_ADDRESS: '127.0.0.1:9087',
    HYPERBYTE_CLUSTER_JOIN: '[::1]:1, localhost:2',
  }
  const { values } = loadConfig(sources({ environment }))
  expect(values['cluster.bind-address']).toEqual({ host: '127.0.0.1', port: 9087 })
  expect(values['cluster.join']).toEqual([
    { host: '::1', port: 1 },
    { host: 'localhost', port: 2 },
  ])
  expect(loadConfig(sources()).values['cluster.bind-address']).toBe(null)
  const far = {
    HYPERBYTE_CLUSTER_BIND_ADDRESS: '0.0.0.0:9086',
    HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS: 'db1:9086',
    HYPERBYTE_CLUSTER_SECRET: 's'.repeat(32),
  }
  const config = loadConfig(sources({ environment: far }))
  expect(renderConfig(config, { isOriginShown: true, areSecretsShown: false })).not.toContain('ssss')
})

test.each([
  [{ HYPERBYTE_CLUSTER_BIND_ADDRESS: '10.0.0.7:9086' }, '10.0.0.7:9086 is not a loopback address'],
  [
    { HYPERBYTE_CLUSTER_BIND_ADDRESS: '127.0.0.1:1', HYPERBYTE_CLUSTER_ADVERTISE_ADDRESS: 'db1:1' },
    'db1:1 is not a loopback address: nodes on several machines need cluster.secret',
  ],
  [{ HYPERBYTE_CLUSTER_BIND_ADDRESS: '[::1]:1', HYPERBYTE_CLUSTER_JOIN: 'db1:1' }, 'db1:1 is not a loopback address'],
  [
    { HYPERBYTE_CLUSTER_BIND_ADDRESS: ':9086', HYPERBYTE_CLUSTER_SECRET: 's'.repeat(32) },
    ':9086 is not an address that other nodes can reach: set one in cluster.advertise-address',
  ],
  [{ HYPERBYTE_CLUSTER_SECRET: 'short' }, 'cluster.secret is shorter than 32 bytes'],
  [{ HYPERBYTE_CLUSTER_JOIN: '127.0.0.1:9086' }, 'cluster.join needs cluster.bind-address'],
  [
    { HYPERBYTE_CLUSTER_BIND_ADDRESS: '127.0.0.1:1', HYPERBYTE_DATA_DURABILITY: 'periodic' },
    'a cluster needs data.durability = "every_write"',
  ],
])('a cluster that cannot keep its promises is refused: %o', (environment, fault) => {
  expect(() => loadConfig(sources({ environment }))).toThrow(fault)
})

test('a printed configuration turns off no authentication that a data directory keeps', () => {
  const print = (environment = {}) =>
    renderConfig(loadConfig(sources({ environment })), { isOriginShown: false, areSecretsShown: true })
  const originIn = (text: string) => loadConfig(sources({ files: [file(text)] })).origins['http.auth-enabled'].kind
  const texts = [print(), renderDefaults(sources().machine), print({ HYPERBYTE_HTTP_AUTH_ENABLED: 'false' })]
  expect(texts.map(originIn)).toEqual(['default', 'default', 'file'])
})
