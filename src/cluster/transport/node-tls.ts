/**
 * TLS between nodes, with a pre-shared key (PSK) derived from `cluster.secret`. It encrypts and authenticates both ends, without
 * certificates or clocks. Without a secret the key is public, so the configuration allows only loopback addresses.
 *
 * During a rotation, a node has two secrets. It listens with the first, and connects with the one that the peer's identity hint names.
 */

import { hkdfSync } from 'node:crypto'
import type { ConnectionOptions, TlsOptions } from 'node:tls'

/** This is the only PSK cipher with forward secrecy and AEAD. Node has no PSK identity hints in TLS 1.3. */
const CIPHER = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', minVersion: 'TLSv1.2', maxVersion: 'TLSv1.2' } as const

export interface Secrets {
  /** Empty if there is no secret. */
  readonly secret: string
  /** Peers may listen with this secret. It is absent or empty outside a rotation. */
  readonly secondSecret?: string
}

function keyOf(secret: string): { readonly identity: string; readonly psk: Buffer } {
  const psk = Buffer.from(hkdfSync('sha256', secret, '', 'hyperbyte cluster', 32))
  // The identity is sent in clear. It only distinguishes a missing secret from a different one.
  return { identity: secret === '' ? 'no secret' : 'secret', psk }
}

/** The hint distinguishes two secrets. It is sent in clear, so a node sends it only while it has two. */
function hintOf(secret: string): string {
  return Buffer.from(hkdfSync('sha256', secret, '', 'hyperbyte cluster hint', 4)).toString('hex')
}

export function tlsOfListener({ secret, secondSecret }: Secrets): TlsOptions {
  const { identity, psk } = keyOf(secret)
  return {
    ...CIPHER,
    ...(secondSecret && { pskIdentityHint: hintOf(secret) }),
    pskCallback: (socket, named) => {
      // A failed socket reports its address only if the address was read before.
      void socket.remoteAddress
      return named === identity ? psk : null
    },
  }
}

export function tlsOfClient({ secret, secondSecret }: Secrets): ConnectionOptions {
  const first = keyOf(secret)
  const second = secondSecret ? { hint: hintOf(secondSecret), key: keyOf(secondSecret) } : null
  const pskCallback = (hint: string | null) => (hint === second?.hint ? second.key : first)
  // The PSK authenticates the peer; there is no certificate to check.
  return { ...CIPHER, pskCallback, checkServerIdentity: () => undefined }
}

const ONE_SECRET = 'only one of the two nodes has a cluster.secret: set the same on both'
const TWO_SECRETS = 'the two nodes have different values of cluster.secret: set the same on both'
const NO_NODE = 'the other end is not a cluster node; --join takes the address of --cluster, not that of --bind'

/**
 * Each failure has one code on the client and another on the server. Only the suffixes are the same in all versions of OpenSSL:
 * `ERR_SSL_SSLV3_ALERT_BAD_RECORD_MAC` of one is `ERR_SSL_SSL/TLS_ALERT_BAD_RECORD_MAC` in another.
 */
const REASON_OF_ENDING = [
  ['_UNKNOWN_PSK_IDENTITY', ONE_SECRET],
  ['_PSK_IDENTITY_NOT_FOUND', ONE_SECRET],
  ['_BAD_RECORD_MAC', TWO_SECRETS],
] as const

/** Explains a failed handshake; returns null for errors that are not from TLS. */
export function reasonOfTls(error: unknown): string | null {
  const { code = '' } = (error ?? {}) as { readonly code?: string }
  if (!code.startsWith('ERR_SSL_')) return null
  return REASON_OF_ENDING.find(([ending]) => code.endsWith(ending))?.[1] ?? NO_NODE
}
