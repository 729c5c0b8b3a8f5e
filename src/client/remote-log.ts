/** The WAL of a running server over HTTP. Each node of a cluster has its own, so the client stays with the node that responds first. */

import type { LogPosition, LogSource } from '../engine/index.js'
import { ClientError } from './client-error.js'
import { type LogStateDocument, readLogState } from './documents/log-state.js'
import type { HttpClient } from './http-client.js'
import { CATCH_UP_MS_MAX } from './remote-checkpoint.js'

const PATH = '/api/v1/log'

export function remoteLog(client: HttpClient): LogSource {
  const pathOf = ({ run, sequence }: LogPosition): string => `${PATH}?from=${run}-${sequence}`
  return {
    async state() {
      const document = await client.askApi('GET', PATH, CATCH_UP_MS_MAX).catch((error) => {
        if (!(error instanceof ClientError) || error.status !== 404) throw error
        const text =
          'the WAL of this server cannot be archived: it is not hyperbyte, or older than version 0.6.0 and needs an upgrade'
        throw new ClientError('unexpected', text, { status: 404, cause: error })
      })
      const state = readLogState(document as LogStateDocument)
      if (state.nodeId > 0) client.stayWithNode(state.nodeId)
      return state
    },
    read: (from, through) => client.readApi(`${pathOf(from)}&through=${through}`),
    async release(repository, position) {
      await client.askApi('POST', `${pathOf(position)}&repository=${encodeURIComponent(repository)}`)
    },
    async fork() {
      await client.askApi('DELETE', PATH).catch((error) => {
        if (!(error instanceof ClientError) || error.status !== 405) throw error
        const text = 'the server has gone back to an earlier state: upgrade it, or back it up into a new repository'
        throw new ClientError('unexpected', text, { status: 405, cause: error })
      })
    },
  }
}
