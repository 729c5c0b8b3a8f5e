/** A running InfluxDB 1.x as the source of a backfill. It is asked with InfluxQL. */

import type { HttpClient } from '../../client/http-client.js'
import type { BackfillPlan } from './backfill-plan.js'
import type { BackfillSource, SliceCall } from './backfill-source.js'
import { readSlice } from './copy-slice.js'
import { countFields } from './count-values.js'
import { type FieldDigest, SliceDigest } from './digest.js'
import { type DiscoverOptions, discoverSource, listDatabases } from './discover-source.js'
import { type PlanOptions, planBackfill } from './plan-backfill.js'
import { fieldTypesOf, settleTypes } from './settle-types.js'

export class ServerSource implements BackfillSource {
  readonly kind = 'server'
  readonly client: HttpClient

  constructor(client: HttpClient) {
    this.client = client
  }

  listDatabases(): Promise<string[]> {
    return listDatabases(this.client)
  }

  plan(options: PlanOptions): Promise<BackfillPlan> {
    return planBackfill(this.client, options)
  }

  discover(options: DiscoverOptions): Promise<BackfillPlan> {
    return discoverSource(this.client, options)
  }

  async digest({ plan, measurement, slice, choice, signal }: SliceCall): Promise<Map<string, FieldDigest>> {
    const fieldTypes = fieldTypesOf(measurement)
    const digest = new SliceDigest()
    const reading = { source: this.client, database: plan.source.database, measurement, signal }
    for await (const part of readSlice(slice, reading)) digest.add(settleTypes(part, fieldTypes, choice).columns)
    return digest.fields()
  }

  count({ plan, measurement, slice }: SliceCall, fields: readonly string[]): Promise<number[]> {
    return countFields({ target: this.client, database: plan.source.database }, measurement, fields, slice)
  }
}
