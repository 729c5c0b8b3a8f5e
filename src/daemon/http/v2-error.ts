/** The errors of `/api/v2`, and on version 2 also those of `/write` and `/query`. Clients of InfluxDB 2.x read `code` and `message`, and those of 1.8 read `error`. On version 2, a conflict has the status 422. */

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

export function isV2Path(path: string): boolean {
  return path.startsWith(V2_PATH) || path.startsWith('/private/')
}

export function errorCodeOf(path: string, status: number): string {
  const isRepeatedSetup = status === 422 && path === `${V2_PATH}setup`
  return isRepeatedSetup ? 'conflict' : (CODES[status] ?? (status < 500 ? 'invalid' : 'internal error'))
}

/** By the first part of the path. */
const COMMANDS: ReadonlyMap<string, string> = new Map([
  ['backup', 'backup'],
  ['config', 'config show'],
  ['remotes', 'changes'],
  ['replications', 'changes'],
  ['restore', 'restore'],
])

export function describeMissingRoute(path: string): string {
  const command = COMMANDS.get(path.slice(V2_PATH.length).split('/', 1)[0])
  return `path not found; ${command === undefined ? 'hyperbyte --help lists what this server can do' : `use the command hyperbyte ${command}`}`
}
