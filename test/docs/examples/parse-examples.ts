/** Finds the shell examples of a page, and splits them into commands and their output. See docs/internals/examples.md. */

export interface Command {
  readonly text: string
  /** The output that the page shows. Null in an `sh` block, which shows none. */
  readonly shown: string | null
  /** The index of the page's line after the command. */
  readonly endLine: number
}

export interface Example {
  readonly commands: readonly Command[]
  readonly indent: string
  /** Why the test does not run the example, or null. */
  readonly reason: string | null
}

const BLOCK = /(?:<!-- not run: ([^\n]+) -->\n+)?^( *)```(console|sh|bash|shell)\n(.*?)\n *```$/dgms

export function parseExamples(page: string): Example[] {
  return Array.from(page.matchAll(BLOCK), (match) => {
    const [, reason = null, indent, language, code] = match
    const firstLine = page.slice(0, match.indices![4][0]).split('\n').length - 1
    const lines = code.split('\n').map((line) => line.slice(indent.length))
    return { reason, indent, commands: parseCommands(lines, firstLine, language === 'console') }
  })
}

function parseCommands(lines: string[], firstLine: number, isPrompted: boolean): Command[] {
  if (isPrompted && !lines[0].startsWith('$ ')) throw new Error(`line ${firstLine + 1} must begin with "$ "`)
  const commands: Command[] = []
  for (let i = 0; i < lines.length;) {
    let text = lines[i++].slice(isPrompted ? 2 : 0)
    while (i < lines.length && isUnfinished(text)) text += `\n${lines[i++]}`
    const end = i
    while (isPrompted && i < lines.length && !lines[i].startsWith('$ ')) i++
    commands.push({ text, shown: isPrompted ? lines.slice(end, i).join('\n') : null, endLine: firstLine + end })
  }
  return commands
}

function isUnfinished(text: string): boolean {
  const delimiter = /(?<!<)<<'?(\w+)/.exec(text)?.[1]
  if (delimiter !== undefined) return !text.endsWith(`\n${delimiter}`)
  const bare = text.replace(/\\.|'[^']*'|"(?:\\.|[^"\\])*"|(?:^| )#[^\n]*/gs, '_')
  return /['"]|(?:\\|\||&&)$/.test(bare) || (/; do\b/.test(bare) && !/\bdone\b/.test(bare))
}
