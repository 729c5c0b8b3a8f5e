/** The secret value of a stored token. */

import { hash, randomBytes } from 'node:crypto'

export function makeTokenValue(): string {
  return `hb_${randomBytes(32).toString('base64url')}`
}

/** 88 characters that end with `==`, by which scripts for InfluxDB 2.x find a token. None begins with `-`, as a flag does. */
export function makeInfluxTokenValue(): string {
  return `${randomBytes(64).toString('base64url').replace(/^-/, 'A')}==`
}

/** An ID of InfluxDB 2.x: 16 hexadecimal digits. */
export function randomId(): string {
  return randomBytes(8).toString('hex')
}

/** A value must fit into a header. With a colon, `Token VALUE` would mean a user and a password. */
export function isTokenValue(text: string): boolean {
  return /^[!-9;-~]{32,1024}$/.test(text)
}

/** Only the setup and InfluxDB 2.x make such tokens. They may be guessed, like passwords. */
export function isShortToken(value: string): boolean {
  return value.length < 32
}

export function hashTokenValue(value: string): string {
  return hash('sha256', value, 'base64')
}

/** For logs: a misconfigured client may send its token in place of a name. */
export function hideTokenValues(text: string): string {
  return text.replace(/hb_[\w-]{43}(?![\w-])/g, 'hb_[REDACTED]').replace(/[\w-]{86}(?:==|%3D%3D)/gi, '[REDACTED]')
}
