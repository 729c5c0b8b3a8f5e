/** Opens the version of InfluxDB of a server or a data directory. */

import { VERSION_PATH, type VersionAdmin, type VersionDocument } from '../client/documents/version-documents.js'
import type { HttpClient } from '../client/http-client.js'
import type { Target } from '../client/target.js'
import type { DirectoryTarget } from '../daemon/directory-target.js'
import { OperationError } from './failure/operation-error.js'

export async function versionOf(target: Target): Promise<VersionAdmin> {
  if (target.kind === 'server') return remoteVersion(target as HttpClient)
  const { versionAdminOf } = await import('../daemon/version-admin.js')
  // A directory does not tell whether its server's configuration turns authentication off.
  return versionAdminOf((target as DirectoryTarget).engine, true)
}

function remoteVersion(client: HttpClient): VersionAdmin {
  const read = (response: Promise<unknown>) => response.catch(explain) as Promise<VersionDocument>
  return {
    read: () => read(client.getJson(VERSION_PATH)),
    becomeVersion2: (organization) =>
      read(client.postJson(VERSION_PATH, { body: JSON.stringify({ version: 2, organization }) })),
  }
}

function explain(error: { readonly status?: number }): never {
  if (error.status !== 404) throw error
  throw new OperationError('this server has only version 1', {
    exit: 'missing',
    hint: 'version 2 needs HyperbyteDB 0.8.0',
  })
}
