/** Compares the output that a page shows with the real one. Where the page has a value that varies, any value of that kind matches. */

const CLOCK = String.raw`\d\d:\d\d(?::\d\d(?:\.\d+)?)?Z?`
const TIME = String.raw`\d{4}-\d\d-\d\d(?:[T ]${CLOCK})?`
const NUMBER = String.raw`\d[\d,]*(?:\.\d+)?`

interface Kind {
  readonly shown: string
  /** Default: the same pattern. */
  readonly real?: string
}

const VARYING: Kind[] = [
  { shown: '\n…(?=\n)', real: '(?:\n.*)*?' },
  { shown: ' ?… ?', real: '.*' },
  // Sample data is from before 2026, and its times must be equal. Later times come from the clock.
  { shown: `(?=202[6-9]|20[3-9])${TIME}`, real: TIME },
  { shown: String.raw`\b\d{8}T\d{6}Z(?:-\w+)?` },
  { shown: String.raw`\b${NUMBER} ?(?:µs|ms|s)\b`, real: `(?:${NUMBER} ?(?:µs|ms|s|min|m) ?)+` },
  { shown: String.raw`\b${NUMBER} ?(?:[kKMGT]i?)?B\b` },
  { shown: String.raw`\b[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}\b` },
  { shown: String.raw`\b${NUMBER}[kMG]?(?= \w+/s\b)` },
  // A slow pipe is sent in more requests.
  { shown: String.raw`(?<=lines in )\d+ requests?` },
  { shown: String.raw`(?<=trace:? )[\da-f]+\b` },
  { shown: String.raw`\b(?=\d*[a-f])[\da-f]{8,}\b`, real: String.raw`[\da-f]{8,}` },
  { shown: String.raw`(?<![\d.])\d+\.\d+\.\d+(?!\.?\d)` },
]

/** `varying` has further kinds of values that vary. */
export function matchesOutput(shown: string, real: string, varying: readonly RegExp[] = []): boolean {
  const kinds: Kind[] = [...varying.map(({ source }) => ({ shown: source })), ...VARYING]
  const token = new RegExp(`${kinds.map((kind, i) => `(?<kind${i}>${kind.shown})`).join('|')}|[^]`, 'g')
  const parts = Array.from(withoutLayout(shown).matchAll(token), ({ 0: text, groups }) => {
    const kind = kinds.find((_, i) => groups![`kind${i}`] !== undefined)
    return kind === undefined ? text.replace(/\W/, '\\$&') : `(?:${kind.real ?? kind.shown})`
  })
  return new RegExp(`^${parts.join('')}$`).test(withoutLayout(real))
}

/** The width of a column depends on its values. */
function withoutLayout(text: string): string {
  return `\n${text}\n`
    .replace(/[ \t]+/g, ' ')
    .replace(/\s*\n\s*/g, '\n')
    .replace(/([-─])\1{2,}/g, '$1$1$1')
}
