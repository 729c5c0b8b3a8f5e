import { describe } from 'vitest'
import { testRowStore } from '../row-store-contract.js'
import { MemoryBucket } from './memory-bucket.js'
import { moveAll, tierOptionsOf } from './open-tiered.js'

describe('rows in cold files', () =>
  testRowStore(() => ({ tier: tierOptionsOf(new MemoryBucket(), { cacheBytesMax: 2 ** 20 }) }), moveAll))
