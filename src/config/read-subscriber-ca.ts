/** Reads the CAs that the server trusts for the https destinations of subscriptions. */

import { readFileSync } from 'node:fs'
import { ConfigError } from './load-config.js'
import type { ConfigValues } from './option-table.js'

/** Returns PEM; null = the default CAs. Throws `ConfigError`. */
export function readSubscriberCa(values: ConfigValues): string | null {
  const path = values['subscriber.ca-certs']
  if (path === '') return null
  let text: string
  try {
    text = readFileSync(path, 'latin1')
  } catch (error) {
    throw new ConfigError([`subscriber.ca-certs: cannot read ${path}: ${(error as Error).message}`])
  }
  if (text.includes('-----BEGIN CERTIFICATE-----')) return text
  throw new ConfigError([`subscriber.ca-certs: ${path} has no certificate in PEM format`])
}
