import { describe } from 'vitest'
import { testRowStore } from '../row-store-contract.js'

describe('rows in Parquet files', () => testRowStore(() => ({})))
