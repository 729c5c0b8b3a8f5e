/** What all pages know about the server. */

import { createContext, use } from 'react'
import type { ServerSample } from '../../../client/documents/server-sample.js'
import type { SessionDocument } from '../../../client/documents/session-document.js'
import type { ConsoleClient } from '../../model/console-client.js'

export interface Server {
  readonly client: ConsoleClient
  readonly session: SessionDocument
  /** Undefined for a login that may not monitor, and while the server does not respond. */
  readonly sample: ServerSample | undefined
}

export const ServerContext = createContext<Server | null>(null)

export function useServer(): Server {
  return use(ServerContext)!
}
