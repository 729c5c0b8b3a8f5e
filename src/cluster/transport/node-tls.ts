/**
 * TLS between nodes, with a key that is made of `cluster.secret`. It encrypts, and proves to both ends that the other one has the same
 * secret; it needs no certificates and no clocks. Without a secret everybody knows the key, and the configuration allows loopback
 * addresses only.
 *
 * While the secret changes, a node has two. It listens with the first, and calls with the one that the other node's hint names.
 */

import { hkdfSync } from 'node:crypto'
import type { ConnectionOptions, TlsOptions } from 'node:tls'

/** The one cipher with such a key, forward secrecy and authenticated encryption. TLS 1.3 has no names for keys in Node 20. */
const CIPHER = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const

export interface Secrets {
  /** '' = none. */
  readonly secret: string
  /** Other nodes may listen with this one. Absent or '': none. */
  readonly secondSecret?: string
}

function keyOf(secret: string): { readonly identity: string; readonly psk: Buffer } {
  const psk = Buffer.from(hkdfSync('sha256', secret, '', 'hyperbyte cluster', 32))
  // The identity is not encrypted. It only tells a node without a secret from one with another secret.
  return { identity: secret === '' ? 'no secret' : 'secret', psk }
}

/** Tells two secrets apart. It is not encrypted, so a node sends it only while it has two. */
function hintOf(secret: string): string {
  return Buffer.from(hkdfSync('sha256', secret, '', 'hyperbyte cluster hint', 4)).toString('hex')
}

export function tlsOfListener({ secret, secondSecret }: Secrets): TlsOptions {
  const { identity, psk } = keyOf(secret)
  return {
    ...CIPHER,
    ...(secondSecret && { pskIdentityHint: hintOf(secret) }),
    pskCallback: (socket, named) => {
      // A socket that has failed only knows its address when it was asked before.
      void socket.remoteAddress
      return named === identity ? psk : null
    },
  }
}

export function tlsOfClient({ secret, secondSecret }: Secrets): ConnectionOptions {
  const first = keyOf(secret)
  const second = secondSecret ? { hint: hintOf(secondSecret), key: keyOf(secondSecret) } : null
  const pskCallback = (hint: string | null) => (hint === second?.hint ? second.key : first)
  // The key proves who the other end is, and there is no certificate with a name.
  return { ...CIPHER, pskCallback, checkServerIdentity: () => undefined }
}

const ONE_SECRET = 'only one of the two nodes has a cluster.secret: set the same on both'
const TWO_SECRETS = 'the two nodes have different values of cluster.secret: set the same on both'
const NO_NODE = 'the other end is no node of a cluster; --join takes the address of --cluster, not that of --bind'

/**
 * Each failure has one code at the node that asks, and another at the node that is asked. Only their ends are the same in all versions
 * of OpenSSL: `ERR_SSL_SSLV3_ALERT_BAD_RECORD_MAC` on Node 20 is `ERR_SSL_SSL/TLS_ALERT_BAD_RECORD_MAC` on Node 24.
 */
const REASON_OF_ENDING = [
  ['_UNKNOWN_PSK_IDENTITY', ONE_SECRET],
  ['_PSK_IDENTITY_NOT_FOUND', ONE_SECRET],
  ['_BAD_RECORD_MAC', TWO_SECRETS],
] as const

/** Why two nodes did not come together; null when TLS is not the reason. */
export function reasonOfTls(error: unknown): string | null {
  const { code = '' } = (error ?? {}) as { readonly code?: string }
  if (!code.startsWith('ERR_SSL_')) return null
  return REASON_OF_ENDING.find(([ending]) => code.endsWith(ending))?.[1] ?? NO_NODE
}
