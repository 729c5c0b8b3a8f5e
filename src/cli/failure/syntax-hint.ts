/**
 * Hints for common mistakes in InfluxQL and line protocol, most of them habits from SQL and Flux.
 * The server's messages are InfluxDB's and must stay so, which is why the client adds the hints.
 */

const OR_SQL = 'for SQL, use query --sql, or "language sql" in the shell'

/** The first pattern that matches the message gives the hint. */
const HINTS: readonly (readonly [RegExp, string])[] = [
  [/undefined function (avg|average)\(\)$/, `InfluxQL calls it mean(); ${OR_SQL}`],
  [/undefined function \w+\(\)$/, `InfluxQL has no such function; ${OR_SQL}`],
  [/found tables, expected CONTINUOUS/i, `InfluxQL calls it SHOW MEASUREMENTS; ${OR_SQL}`],
  [
    /found (columns, expected CONTINUOUS|(desc|describe), expected SELECT)/i,
    `SHOW FIELD KEYS and SHOW TAG KEYS list the columns; ${OR_SQL}`,
  ],
  [/found (join|having|union), expected ;/i, `InfluxQL has no such clause; ${OR_SQL}`],
  [/found update, expected SELECT/i, 'REPAIR changes stored values: REPAIR MEASUREMENT SET FIELD = VALUE WHERE …'],
  [/found insert, expected SELECT/i, "write points in line protocol: hyperbyte write -d DATABASE 'cpu usage=42.5'"],
  [/found (from|import|option|buckets), expected SELECT/i, 'for Flux, add --flux, or use "language flux" in the shell'],
  [
    /query: invalid duration|found (second|minute|hour|day|week|month|year)s?, expected|duration must be at least 1h/i,
    'write a duration without a space, in s, m (minutes), h, d or w: 18 months are 548d',
  ],
  [/, expected string at /, "a password or another string needs single quotes: 'text'"],
  [
    /found (,|TO), expected ON at /,
    'a grant has one privilege and one database: GRANT READ|WRITE|ALL ON DATABASE TO USER',
  ],
  [/, expected REPLICATION at /, 'add REPLICATION 1 after the duration'],
  [
    /GROUP BY requires at least one aggregate/,
    'say how to combine the points of an interval, as in SELECT mean(usage)',
  ],
  [
    /retention policy conflicts with an existing policy$/,
    'the database exists; change it with ALTER RETENTION POLICY autogen ON DATABASE DURATION …',
  ],
  [/': invalid boolean\b/, 'a string needs double quotes, and a tag follows a comma: cpu,host=a state="ok",up=true'],
  [/': invalid number\b/, 'a number has no unit, and a string needs double quotes, as in size="5kB"'],
  [/': bad timestamp\b/, 'a timestamp is an integer, and commas separate the fields: cpu user=1,idle=99'],
  [
    /': (missing fields|invalid field format)\b/,
    'a line is MEASUREMENT,TAG=VALUE FIELD=VALUE; a space in a name or tag needs a backslash before it',
  ],
]

/** Returns null for other errors. */
export function syntaxHint(message: string): string | null {
  return HINTS.find(([pattern]) => pattern.test(message))?.[1] ?? null
}
