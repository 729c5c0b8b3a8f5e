/**
 * The `influx` shell accepts long flags with one dash (`-database x`). oclif would read them as several short flags. For
 * the commands that replace the `influx` shell, this file adds the second dash, and accepts a value for switches
 * (`-pretty=false`). All other words stay unchanged.
 */

const COMMANDS: ReadonlySet<string> = new Set(['query', 'write', 'shell', 'import', 'export'])

const RENAMED: ReadonlyMap<string, string> = new Map([
  ['-host', '--host'],
  ['-port', '--port'],
  ['-path-prefix', '--path-prefix'],
  ['-database', '--database'],
  ['-username', '--username'],
  ['-password', '--password'],
  ['-precision', '--precision'],
  ['-execute', '--execute'],
  ['-format', '--format'],
  ['-socket', '--unix-socket'],
  ['-consistency', '--consistency'],
  ['-type', '--type'],
  ['-path', '--path'],
  ['-pps', '--pps'],
  ['-root-ca', '--ca-file'],
  ['-cert', '--cert'],
  ['-key', '--key'],
])

const RENAMED_SWITCHES: ReadonlyMap<string, string> = new Map([
  ['-pretty', '--pretty'],
  ['-unsafeSsl', '--insecure'],
  ['-ssl', '--ssl'],
  ['-insecure-certificate', '--insecure-certificate'],
  ['-ignore-cert-sanity-checks', '--insecure-certificate'],
  ['-import', '--import'],
  ['-compressed', '--compressed'],
  ['-version', '--version'],
  ['-help', '--help'],
])

/** The boolean values that Go's flag package accepts. */
export const SWITCH_VALUES: ReadonlyMap<string, boolean> = new Map([
  ...['1', 't', 'T', 'true', 'TRUE', 'True'].map((text) => [text, true] as const),
  ...['0', 'f', 'F', 'false', 'FALSE', 'False'].map((text) => [text, false] as const),
])

/** `args`: the command line without node and script. */
export function rewriteInfluxFlags(args: readonly string[]): string[] {
  // `hyperbyte influx` reads all flags after its first word itself, also `--help`.
  if (args[0] === 'influx' && /^[^-]/.test(args[1] ?? '')) return ['influx', '--', ...args.slice(1)]
  if (!COMMANDS.has(args[0])) return [...args]
  const end = args.includes('--') ? args.indexOf('--') : args.length
  return args.flatMap((arg, index) => (index < end ? rewriteFlag(arg) : [arg]))
}

function rewriteFlag(arg: string): string[] {
  const [name, ...rest] = arg.split('=')
  const value = rest.join('=')
  const switchName = RENAMED_SWITCHES.get(name)
  if (switchName !== undefined && (rest.length === 0 || SWITCH_VALUES.has(value))) {
    return SWITCH_VALUES.get(value) === false ? [] : [switchName]
  }
  const renamed = RENAMED.get(name) ?? switchName
  return [renamed === undefined ? arg : [renamed, ...rest].join('=')]
}
