/** Sets up an empty volume as the image influxdb:2 does. Without its variables, the setup is left to the first client. */

import { join } from 'node:path'
import { checkSetup, type SetupRequest, setUp } from '../../daemon/auth/set-up.js'
import { type Engine, parseDuration } from '../../engine/index.js'
import { namesIn } from '../../operations/influx-files/source-disk.js'
import { OperationError } from '../failure/operation-error.js'
import { INIT_DIR } from './first-setup.js'
import { INIT, inlineInitFiles } from './init-variables.js'

/** Throws one error with all faults. */
export function planVersion2Setup(given: NodeJS.ProcessEnv, initDir = INIT_DIR): SetupRequest | null {
  const environment = { ...given }
  const read = (word: string): string => environment[INIT + word] ?? ''
  if (read('MODE') === '') return null
  const faults = inlineInitFiles(environment)
  if (read('MODE') !== 'setup') faults.push(`${INIT}MODE must be setup on a volume without InfluxDB's files`)
  for (const word of ['USERNAME', 'PASSWORD', 'BUCKET']) if (read(word) === '') faults.push(`${INIT}${word} is not set`)
  const retention = /^0?$/.test(read('RETENTION')) ? 0n : parseDuration(read('RETENTION'))
  if (typeof retention !== 'bigint') faults.push(`${INIT}RETENTION must be a duration such as 30d or 1w, or 0`)
  const request = {
    username: read('USERNAME'),
    password: read('PASSWORD'),
    org: read('ORG'),
    bucket: read('BUCKET'),
    token: read('ADMIN_TOKEN'),
    retentionNs: typeof retention === 'bigint' ? retention : 0n,
  }
  try {
    if (request.username && request.bucket) checkSetup(request)
  } catch (error) {
    faults.push(`${INIT}*: ${(error as Error).message}`)
  }
  for (const name of namesIn(initDir).filter((each) => each.endsWith('.sh'))) {
    faults.push(
      `${join(initDir, name)} needs the CLI of InfluxDB 2.x; remove it, and do its work with hyperbyte after the start`,
    )
  }
  if (faults.length === 0) return request
  throw new OperationError(['the volume cannot be set up:', ...faults].join('\n  '), {
    exit: 'usage',
    hint: 'correct this, and start again',
  })
}

/** Resolves with warnings. */
export async function runVersion2Setup(engine: Engine, request: SetupRequest | null): Promise<readonly string[]> {
  // The setup is atomic, so a start that was killed after it has left nothing to do.
  if (engine.catalog.meta.hasHadAliases) return []
  if (request === null) {
    await engine.applyMeta({ kind: 'become-version-2', organization: '' })
    return []
  }
  const { warnings } = await setUp(engine, request)
  return request.token
    ? warnings
    : [`${INIT}ADMIN_TOKEN is not set; log in as ${request.username}, and run hyperbyte token create`]
}
