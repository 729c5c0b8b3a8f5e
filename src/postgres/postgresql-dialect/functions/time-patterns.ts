/** The patterns of `to_char`, `to_timestamp` and `to_date` for times. */

export type PatternPart =
  | { readonly kind: 'text'; readonly text: string; readonly isQuoted: boolean }
  | {
      readonly kind: 'field'
      /** In upper case. */
      readonly name: string
      /** As written. Its case is that of the names of months and days. */
      readonly written: string
      /** FM or TM: no padding. */
      readonly isShort: boolean
      /** `TH`, `th` or ''. */
      readonly ordinal: string
    }

const NAMES =
  `A\\.D\\. A\\.M\\. B\\.C\\. P\\.M\\. AD AM BC PM CC DAY DDD DD DY D FF[1-6] FX HH24 HH12 HH IDDD ID IW IYYY IYY IY I J MI MM MONTH
  MON MS OF Q RM SSSSS SSSS SS TZH TZM TZ US WW W Y,YYY YYYY YYY YY Y`.split(/\s+/)
/** PostgreSQL knows each in upper and in lower case, and the names of months and days also with a capital. */
const FIELDS = ['Day', 'Dy', 'Month', 'Mon', ...NAMES, ...NAMES.map((name) => name.toLowerCase())].join('|')
const PART = new RegExp(`(FM|fm|TM|tm)?(${FIELDS})(TH|th)?|"((?:[^"\\\\]|\\\\.)*)"?|\\\\(")|(.)`, 'gsu')

export function parseTimePattern(pattern: string): PatternPart[] {
  return [...pattern.matchAll(PART)].map(([, prefix, written, ordinal = '', quoted, quote, plain]) =>
    written === undefined
      ? { kind: 'text', text: quoted?.replace(/\\(.)/gs, '$1') ?? quote ?? plain, isQuoted: quoted !== undefined }
      : { kind: 'field', name: written.toUpperCase(), written, isShort: prefix !== undefined, ordinal },
  )
}
