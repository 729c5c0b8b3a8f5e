/** Checks native modules and the address to listen on. */

import { once } from 'node:events'
import { createServer } from 'node:net'
import { HttpClient } from '../../client/http-client.js'
import { duckdbLibrary, HyperbyteError } from '../../engine/index.js'
import { type Finding, fail, ok, warn } from './finding.js'

export async function checkNativeModules(): Promise<Finding> {
  try {
    await import('level')
    const { DuckDBInstance, version } = duckdbLibrary()
    const instance = await DuckDBInstance.create(':memory:')
    try {
      const connection = await instance.connect()
      await connection.run('SELECT 1')
      connection.closeSync()
    } finally {
      instance.closeSync()
    }
    return ok('native modules', `DuckDB ${version()} and LevelDB load`)
  } catch (error) {
    const reason = (error as Error).message.split('\n')[0]
    const hint = error instanceof HyperbyteError ? error.hint : undefined
    return fail('native modules', reason, hint ?? 'install again on this machine: npm install -g hyperbyte')
  }
}

export interface Address {
  /** '' = every interface. */
  readonly host: string
  readonly port: number
}

/** `version`: version of the HyperbyteDB that answered at the address; null when another program answered, or none. */
export function judgeListener(shown: string, version: string | null): Finding {
  if (version !== null) return ok('port', `HyperbyteDB ${version} listens on ${shown} already`)
  return warn('port', `another program listens on ${shown}`, 'stop it, or choose another address with --bind')
}

const ANSWER_MS_MAX = 2000

async function askListener({ host, port }: Address, isSecure: boolean): Promise<string | null> {
  const reachable = host === '' || host === '0.0.0.0' || host === '::' ? 'localhost' : host
  const client = await HttpClient.open({
    hosts: [`${isSecure ? 'https' : 'http'}://${reachable.includes(':') ? `[${reachable}]` : reachable}:${port}`],
    credentials: { kind: 'none' },
    timeoutMs: ANSWER_MS_MAX,
    authorityPem: null,
    // Its certificate is for the names that clients use.
    isCertificateChecked: false,
    unixSocket: null,
  })
  try {
    const { isHyperbyte, version } = await client.ping()
    return isHyperbyte ? version : null
  } catch {
    return null
  } finally {
    await client.abandon()
  }
}

export async function checkPort({ host, port }: Address, isSecure = false): Promise<Finding> {
  const shown = `${host === '' ? '*' : host}:${port}`
  const server = createServer()
  try {
    server.listen(port, host === '' ? undefined : host)
    await once(server, 'listening')
    return ok('port', `${shown} is free`)
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException
    if (code === 'EADDRINUSE') return judgeListener(shown, await askListener({ host, port }, isSecure))
    if (code === 'EACCES')
      return fail('port', `this user may not listen on ${shown}`, 'choose a port above 1023 with --bind')
    return fail('port', message, 'choose another address with --bind')
  } finally {
    server.close()
  }
}
