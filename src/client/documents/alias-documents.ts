/** The document of `/api/v1/aliases`: the name and ID of a bucket of InfluxDB 2.x, and the policy that has its points. */

export const ALIASES_PATH = '/api/v1/aliases'

export interface AliasDocument {
  readonly name: string
  readonly id: string
  readonly database: string
  readonly retention_policy: string
  readonly renamed?: true
}
