/**
 * Chooses the heading under which help shows a flag. Flags that several commands share name it themselves (`helpGroup`).
 * For others the name decides, so that a flag is in the same group in every command. Help prints groups in this order.
 */

export const FLAG_GROUPS = [
  'SELECTION',
  'SOURCE',
  'LOCATION',
  'CONNECTION',
  'BEHAVIOUR',
  'RETENTION',
  'OUTPUT',
  'GLOBAL',
] as const

const SELECTION = [
  'all-policies',
  'by',
  'column',
  'count',
  'database',
  'db',
  'end',
  'execute',
  'file',
  'filter',
  'from',
  'from-dir',
  'from-export',
  'kill',
  'level',
  'log',
  'measurement',
  'node',
  'param',
  'privilege',
  'range',
  'redo',
  'rp',
  'rp-duration',
  'rp-name',
  'sample',
  'set',
  'shard-duration',
  'since',
  'start',
  'top',
  'type',
  'until',
  'users',
  'view',
  'where',
]

const LOCATION = [
  'bind',
  'config',
  'data-dir',
  'insecure',
  'out',
  'plan',
  'point',
  'line',
  'profile',
  'replay',
  'save',
  'script',
  'state',
  'to-database',
]

const OUTPUT = [
  'charts',
  'check-format',
  'compact',
  'compress',
  'defaults',
  'epoch',
  'errors-file',
  'format',
  'jsonl',
  'log-format',
  'log-level',
  'max-rows',
  'mouse',
  'altscreen',
  'once',
  'origin',
  'palette',
  'partition',
  'pretty',
  'record',
  'redact',
  'rows',
  'sort',
  'tree',
  'watch',
]

const GROUP_OF_NAME: ReadonlyMap<string, string> = new Map([
  ...SELECTION.map((name) => [name, 'SELECTION'] as const),
  ...LOCATION.map((name) => [name, 'LOCATION'] as const),
  ...OUTPUT.map((name) => [name, 'OUTPUT'] as const),
])

/** All other flags are in the group BEHAVIOUR. */
export function groupOfFlag({ name, helpGroup }: { readonly name: string; readonly helpGroup?: string }): string {
  return helpGroup ?? GROUP_OF_NAME.get(name) ?? 'BEHAVIOUR'
}

/** Groups that only one command has come after SELECTION and before the others. */
export function orderOfGroup(group: string): number {
  const index = (FLAG_GROUPS as readonly string[]).indexOf(group)
  return index === -1 ? 0.5 : index
}

/** Replaces oclif's text for `--json`. */
export function summaryOfFlag(flag: {
  readonly name: string
  readonly summary?: string
  readonly description?: string
}): string {
  if (flag.name === 'json') return 'Print one JSON document instead of text; its key `schema` names its format.'
  return flag.summary ?? flag.description ?? ''
}
