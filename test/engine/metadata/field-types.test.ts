import { expect, test } from 'vitest'
import { ALL_TIME } from '../../../src/engine/domain/time-range.js'
import { FieldTypes } from '../../../src/engine/metadata/field-types.js'

const GROUP = { retentionPolicy: 'rp', measurement: 'm', startNs: 0n, endNs: 10n }

test('a query sees every change of types since the query before it', () => {
  const types = new FieldTypes()
  const seen = () => [...types.typesIn('rp', 'm', ALL_TIME)].map(([field, ofField]) => `${field} ${[...ofField]}`)
  types.record([{ ...GROUP, field: 'a', type: 'integer' }])
  expect(seen()).toEqual(['a integer'])
  types.record([{ ...GROUP, field: 'b', type: 'integer' }])
  expect(seen()).toEqual(['a integer', 'b integer'])
  types.record([{ ...GROUP, startNs: 10n, endNs: 20n, field: 'a', type: 'string' }])
  expect(seen()).toEqual(['a integer,string', 'b integer'])
  types.setDormant('rp', 0n, 'm', true)
  expect(seen()).toEqual(['a string'])
  types.removeMeasurement('m')
  expect(seen()).toEqual([])
})
