import { BaseSequencer, type TestSpecification } from 'vitest/node'

/** Each takes minutes. In a fresh clone, vitest would guess from their few lines that they are quick. */
const LONG =
  /\/(one-node|processes|histories|conformance|examples|archive-kills|add-shards)\.(slow\.|servers\.)?test\.ts$/

/** Starts the longest files first (LPT scheduling), so that no core idles while the last of them ends. */
export class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rankOf = ({ moduleId }: TestSpecification): number => (LONG.test(moduleId) ? 0 : 1)
    return (await super.sort(files)).sort((a, b) => rankOf(a) - rankOf(b))
  }
}
