/** The first page of the help: how to begin, and every command or topic under the task that it serves. */

export const FIRST_STEPS = [
  ['serve --demo', 'Start a temporary server with sample data'],
  ['shell -d demo', 'Query it from a second terminal'],
  ['COMMAND --help', 'Show the flags and examples of a command'],
] as const

export const COMMAND_GROUPS = {
  'RUN A SERVER': ['serve', 'config', 'doctor', 'influxdb-version', 'cluster', 'operator'],
  'WRITE AND QUERY': ['write', 'query', 'shell', 'flux', 'influx'],
  'MANAGE DATA AND USERS': ['db', 'user', 'token', 'cq', 'task', 'tier'],
  'MOVE AND BACK UP DATA': ['backfill', 'import', 'export', 'changes', 'move', 'backup', 'restore'],
  'MONITOR AND DIAGNOSE': ['top', 'ping', 'health', 'debug'],
  'THIS PROGRAM': ['autocomplete', 'version'],
} as const

export const GUIDES = [
  ['help exit-codes', 'What the exit codes mean'],
  ['help errors', 'What errors mean and what to do about them'],
  ['help config', 'Where settings come from, and their precedence'],
] as const
