/** The errors of `/api/v2`. Clients of InfluxDB 2.x read `code` and `message`, and those of 1.8 read `error`. */

import { encodeError } from './answer-format.js'

export const V2_PATH = '/api/v2/'

const CODES: Readonly<Record<number, string>> = {
  401: 'unauthorized',
  403: 'forbidden',
  404: 'not found',
  405: 'method not allowed',
  409: 'conflict',
  413: 'request too large',
  422: 'unprocessable entity',
  429: 'too many requests',
  503: 'unavailable',
}

export function encodeV2Error(
  path: string,
  status: number,
  message: string,
  isPretty: boolean,
): ReturnType<typeof encodeError> {
  const isRepeatedSetup = status === 422 && path === `${V2_PATH}setup`
  const code = isRepeatedSetup ? 'conflict' : (CODES[status] ?? (status < 500 ? 'invalid' : 'internal error'))
  return encodeError('application/json', message, isPretty, { code, message })
}

/** By the first part of the path. */
const COMMANDS: ReadonlyMap<string, string> = new Map([
  ['authorizations', 'token'],
  ['backup', 'backup'],
  ['config', 'config show'],
  ['me', 'user'],
  ['remotes', 'changes'],
  ['replications', 'changes'],
  ['restore', 'restore'],
  ['users', 'user'],
])

export function describeMissingRoute(path: string): string {
  const command = COMMANDS.get(path.slice(V2_PATH.length).split('/', 1)[0])
  return `path not found; ${command === undefined ? 'hyperbyte --help lists what this server can do' : `use the command hyperbyte ${command}`}`
}
