/** Adds the documents to the registry's batches. The feature `metadata-parts` is written together with the first part, and goes with the last. */

import { pushAll } from '../../domain/collections/push-all.js'
import type { Feature } from '../directory-format.js'
import { operationsOf } from '../encode-changes.js'
import type { MetaChange } from '../meta-change.js'
import type { Operation, RegistryStore } from '../registry-store.js'
import { DOCUMENT_NAMES, type DocumentName } from './document-shapes.js'
import { StoredDocument } from './stored-document.js'

export class DocumentBatches {
  readonly byName: Readonly<Record<DocumentName, StoredDocument>>
  readonly #features: () => Promise<readonly Feature[]>

  constructor(store: RegistryStore, features: () => Promise<readonly Feature[]>) {
    this.byName = { meta: new StoredDocument('meta', store), views: new StoredDocument('views', store) }
    this.#features = features
    store.onFailedWrite = () => {
      for (const name of DOCUMENT_NAMES) this.byName[name].forget()
    }
  }

  /** Returns the operations for the documents among the changes, and the changes with the features that the batch must have. */
  async encode(
    changes: readonly MetaChange[],
    maySplit: boolean,
  ): Promise<{ readonly operations: readonly Operation[]; readonly changes: readonly MetaChange[] }> {
    const wasSplit = this.#isSplit
    const versions = {
      meta: changes.findLast((change) => change.kind === 'set-meta')?.state,
      views: changes.findLast((change) => change.kind === 'set-changed-buckets')?.read(),
    }
    const operations: Operation[] = []
    for (const name of DOCUMENT_NAMES) {
      if (versions[name] !== undefined) pushAll(operations, await this.byName[name].write(versions[name], maySplit))
    }
    // The caller may have read its features before the first part was written.
    const chosen = changes.findLast((change) => change.kind === 'set-features')?.features
    if (chosen === undefined && wasSplit === this.#isSplit) return { operations, changes }
    const stored = await this.#features()
    if (!this.#isSplit && !stored.includes('metadata-parts')) return { operations, changes }
    const features = [...new Set(chosen ?? stored).add('metadata-parts')]
    return { operations, changes: [...changes, { kind: 'set-features', features }] }
  }

  /** Returns the operations that make each document one entry again. */
  async join(): Promise<Operation[]> {
    const features = (await this.#features()).filter((feature) => feature !== 'metadata-parts')
    const operations = [...operationsOf([{ kind: 'set-features', features }])]
    for (const document of Object.values(this.byName)) {
      const version = await document.read()
      if (version !== null) pushAll(operations, await document.write(version, false))
    }
    return operations
  }

  get #isSplit(): boolean {
    return DOCUMENT_NAMES.some((name) => this.byName[name].isSplit)
  }
}
