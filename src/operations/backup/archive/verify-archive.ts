/** Checks that each chain has its head, its first backup and all its records. It notes damage, so that `backup --log` takes a new backup. */

import { eachAtOnce } from '../../../engine/client.ts'
import { earlier, later } from '../../../engine/index.ts'
import { readRecords } from '../log-records.ts'
import type { Repository } from '../repository/repository.ts'
import type { VerifyFault, VerifyOptions } from '../verify-options.ts'
import { Archive, describeGap, isDamage } from './archive.ts'

export interface ArchiveReport {
  readonly objects: number
  readonly checkedBytes: number
  readonly faults: readonly VerifyFault[]
}

/** Null when the repository has no archive. */
export async function verifyArchive(
  repository: Repository,
  { readShare, jobCount, pace }: VerifyOptions,
): Promise<ArchiveReport | null> {
  const archive = new Archive(repository)
  const [chains, strays] = [await archive.chains(), await archive.strays()]
  if (chains.length + strays.length === 0) return null
  const reason = 'the head file of this part of the archive is missing or damaged'
  const faults: VerifyFault[] = strays.slice(0, 1).map(({ key }) => ({ stage: 'manifest', name: key, reason }))
  let [objects, checkedBytes] = [0, 0]
  for (const chain of chains) {
    const name = `log/${chain.id}`
    const { cover, gaps } = await archive.cover(chain)
    for (const gap of gaps) faults.push({ stage: 'files', name, reason: describeGap(gap) })
    if (!(await repository.hasBackup(chain.set))) {
      faults.push({ stage: 'files', name, reason: `it starts from the backup ${chain.set}, which is missing` })
    }
    const known = await archive.lastDamaged(chain)
    let lastDamaged = later(gaps.at(-1)?.[1] ?? 0n, readShare < 1 ? known : 0n)
    const chosen = cover.filter(() => Math.random() < readShare)
    objects += cover.length
    pace.begin('archive', null, chosen.length)
    await eachAtOnce(chosen, jobCount, async (object) => {
      await pace.take(object.byteCount)
      try {
        const { records } = await archive.readPage(object)
        for await (const _ of readRecords([records], object.first - 1n, object.last));
      } catch (error) {
        if (!isDamage(error)) throw error
        faults.push({ stage: 'hashes', name: object.key, reason: error.message })
        lastDamaged = later(lastDamaged, earlier(object.last, chain.last))
      }
      checkedBytes += object.byteCount
      pace.endFile()
    })
    if (lastDamaged === known) continue
    await archive
      .noteDamage(chain, lastDamaged)
      .catch(({ message }) => pace.warn(`the outcome could not be recorded: ${message}`))
  }
  return { objects, checkedBytes, faults }
}
