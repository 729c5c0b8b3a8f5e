/** The finished settings with which a client reaches one policy of this server. Pure. */

import type { SessionDocument, SessionPolicy } from '../../client/documents/session-document.js'
import { quoteForShell } from '../../engine/client.js'

export interface Connection extends Pick<SessionDocument, 'organization'> {
  readonly url: string
  readonly policy: Pick<SessionPolicy, 'database' | 'bucket'>
  /** Null on a server that checks no logins. */
  readonly token: { readonly name: string; readonly value: string } | null
}

interface Client {
  readonly title: string
  /** The kind of its token's scope. */
  readonly scope: 'append' | 'read'
  readonly instruction: string
  /** Returns a text to paste, or the fields of a form. */
  settings(connection: Connection): string | readonly (readonly [field: string, value: string])[]
}

export const CLIENTS = {
  curl: {
    title: 'curl or a device',
    scope: 'append',
    instruction: 'Run this in a terminal. A device sends the same request.',
    settings: ({ url, policy, token, organization }) => {
      const params = new URLSearchParams({ ...(organization && { org: organization }), bucket: policy.bucket })
      return [
        `curl ${quoteForShell(`${url}/api/v2/write?${params}`)}`,
        ...(token ? [`-H ${quoteForShell(`Authorization: Token ${token.value}`)}`] : []),
        "--data-binary 'example,room=kitchen celsius=21.5'",
      ].join(' \\\n  ')
    },
  },
  telegraf: {
    title: 'Telegraf',
    scope: 'append',
    instruction: 'Add this output to /etc/telegraf/telegraf.conf, and restart Telegraf.',
    settings: ({ url, policy, token, organization }) =>
      [
        '[[outputs.influxdb_v2]]',
        `  urls = [${quote(url)}]`,
        `  organization = ${quote(organization || ANY_ORGANIZATION)}`,
        `  bucket = ${quote(policy.bucket)}`,
        ...(token ? [`  token = ${quote(token.value)}`] : []),
      ].join('\n'),
  },
  homeassistant: {
    title: 'Home Assistant',
    scope: 'append',
    instruction: 'Under Settings > Devices & services, add the integration InfluxDB, and choose version 2.x.',
    settings: ({ url, policy, token, organization }) => [
      ['URL', url],
      ['Organization', organization || ANY_ORGANIZATION],
      ['Bucket', policy.bucket],
      ['API token', token?.value ?? 'unchecked'],
    ],
  },
  grafana: {
    title: 'Grafana',
    scope: 'read',
    instruction: 'Under Connections, add a data source of the type InfluxDB, and choose Save & test.',
    settings: ({ url, policy, token }) => [
      ['Query language', 'InfluxQL'],
      ['URL', url],
      ['Database', policy.database],
      ...(token
        ? ([
            ['User', token.name],
            ['Password', token.value],
          ] as const)
        : []),
      ['HTTP method', 'POST'],
    ],
  },
} as const satisfies Record<string, Client>

export type ClientName = keyof typeof CLIENTS

/** Clients of 2.x insist on one, and a server without one accepts every name. */
const ANY_ORGANIZATION = 'hyperbyte'

/** A string of TOML. Telegraf would replace `$NAME` with a variable of its environment. */
function quote(text: string): string {
  return JSON.stringify(text).replace(/[$\x7f]/g, (character) => `\\u00${character.charCodeAt(0).toString(16)}`)
}
