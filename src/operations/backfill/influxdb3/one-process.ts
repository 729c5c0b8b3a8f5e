/**
 * Keeps a backfill with one process of InfluxDB 3. At each start, the server decides anew which of its files it loads, and no query shows
 * whether it has left some out. So the user confirms that it has loaded all, and that holds only until it restarts.
 */

import { ClientError } from '../../../client/client-error.ts'
import type { HttpClient } from '../../../client/http-client.ts'
import type { SqlClient } from './query-sql.ts'

export const HIDDEN_FILES =
  'by default, InfluxDB 3 loads only the files of about the last month when it starts, and hides older points from all queries'
export const LOAD_ALL_FILES =
  'stop it, move its folder NODE/snapshot-checkpoints elsewhere, and start it with --gen1-lookback-duration 100y'

export interface OneProcess extends SqlClient {
  /** Aborts when another process has answered. The query throws the same error. */
  readonly restarted: AbortSignal
}

/** The result passes on only the responses of the process that runs now. */
export async function stayWithProcess(client: HttpClient): Promise<OneProcess> {
  const firstId = await readProcessId(client)
  const restart = new AbortController()
  async function refuseOtherProcess(): Promise<void> {
    if ((await readProcessId(client)) !== firstId) {
      const hint = `${LOAD_ALL_FILES}; then run the command again`
      restart.abort(new ClientError('conflict', `${client.name} has restarted, so it may hide older points`, { hint }))
    }
    restart.signal.throwIfAborted()
  }
  return {
    name: client.name,
    restarted: restart.signal,
    // A response does not name its process. But if the first one still runs after the response has begun, it has sent all of it.
    async *streamApi(call) {
      let isChecked = false
      for await (const piece of client.streamApi(call)) {
        if (!isChecked) await refuseOtherProcess()
        isChecked = true
        yield piece
      }
    },
  }
}

async function readProcessId(client: HttpClient): Promise<string> {
  const id = ((await client.getJson('/ping')) as { process_id?: unknown } | null)?.process_id
  if (typeof id === 'string') return id
  throw new ClientError('rejected', `${client.name}/ping has no process_id, which a backfill needs`, {
    hint: 'upgrade InfluxDB 3 there, or connect to it without a proxy',
  })
}
