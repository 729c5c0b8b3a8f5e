/** Random writes and deletes of the measurement `m`, and statements that read it in all ways. */

export const STATEMENTS = [
  'SELECT * FROM m',
  'SELECT f, i FROM m WHERE time >= 10 AND time < 40',
  'SELECT f FROM m WHERE f > 5 AND b = true',
  'SELECT s, i FROM m WHERE s =~ /^x/ OR i != 3',
  "SELECT i FROM m WHERE host = 'h3' OR i > 7",
  'SELECT f FROM m WHERE f / 2 > i',
  'SELECT * FROM m GROUP BY host ORDER BY time DESC LIMIT 1',
  'SELECT f FROM m GROUP BY host LIMIT 2 OFFSET 1',
  'SELECT i FROM m ORDER BY time DESC LIMIT 7',
  'SELECT f FROM m WHERE i > 2 LIMIT 99999999999999999999',
  'SELECT i::float / i, i, i::float FROM m',
  'SELECT count(f), sum(i), mean(i), min(f), max(i), spread(f) FROM m',
  'SELECT sum(w), mean(w), min(w), max(w), first(w), last(f), count(w) FROM m WHERE time >= 3 AND time < 60 GROUP BY time(9ns), dc',
  'SELECT count(*) FROM m GROUP BY host',
  'SELECT sum(i), count(s), count(b) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(10ns), dc',
  'SELECT mean(f), max(f), min(i) FROM m WHERE time >= 5 AND time < 55 GROUP BY time(7ns,3ns), host fill(none)',
  'SELECT first(f), last(i) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(20ns), host',
  'SELECT stddev(f) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(15ns)',
  'SELECT max(i) FROM m GROUP BY dc',
  'SELECT top(i, 3), s FROM m GROUP BY dc',
  'SELECT bottom(f, host, 2) FROM m ORDER BY time DESC',
  'SELECT median(f), percentile(i, 90) FROM m GROUP BY dc',
  "SELECT mean(i) FROM m WHERE dc = 'd1' AND i > 2 GROUP BY host",
]

/** Every function that storage may compute, in every kind of group. */
export const PUSHABLE = [
  'SELECT min(f) FROM m',
  'SELECT max(i) FROM m',
  'SELECT min(b) FROM m GROUP BY dc',
  'SELECT max(b), min(b) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(9ns)',
  'SELECT max(i), min(i) FROM m GROUP BY host',
  'SELECT first(i) FROM m',
  'SELECT last(i) FROM m GROUP BY dc',
  'SELECT first(b) FROM m GROUP BY dc',
  'SELECT last(b), first(b), first(f), last(f) FROM m GROUP BY dc',
  'SELECT first(i), last(f) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(7ns)',
  'SELECT first(s), last(s) FROM m GROUP BY host',
  'SELECT last(i), s, host FROM m GROUP BY dc',
  'SELECT first(s), f FROM m GROUP BY host ORDER BY time DESC',
  'SELECT last(b), i, host FROM m WHERE f > 0',
  'SELECT max(i), s, host FROM m GROUP BY dc',
  'SELECT min(f), * FROM m WHERE time >= 7 AND time < 50 ORDER BY time DESC',
  'SELECT max(w), i FROM m GROUP BY host',
  'SELECT median(i) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(11ns), dc',
  'SELECT median(f) FROM m GROUP BY host',
  'SELECT percentile(i, 37.5) FROM m WHERE i > 2 GROUP BY dc',
  'SELECT percentile(f, 0.5), percentile(f, 100), percentile(f, 101) FROM m GROUP BY host',
  'SELECT percentile(f, 80) FROM m',
  'SELECT percentile(i, 50) FROM m ORDER BY time DESC',
  'SELECT percentile(f, 33), count(f) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(13ns)',
  'SELECT count(distinct(i)), count(distinct(s)), count(distinct(b)) FROM m GROUP BY dc',
  'SELECT count(distinct(i)) FROM m WHERE time >= 0 AND time < 60 GROUP BY time(8ns) fill(0)',
  'SELECT mode(b) FROM m GROUP BY host',
  'SELECT mode(i), mode(s) FROM m GROUP BY dc',
  'SELECT derivative(max(f), 1ns) FROM m WHERE time >= 20 AND time < 60 GROUP BY time(5ns), dc',
  'SELECT sum(max), min(median) FROM (SELECT max(f), median(i) FROM m GROUP BY host)',
  'SELECT max(last) FROM (SELECT last(i) FROM m GROUP BY dc)',
  'SELECT mean(p) FROM (SELECT percentile(f, 60) AS p FROM m WHERE time >= 0 AND time < 60 GROUP BY time(6ns), host)',
]

export const LISTS = [
  'SHOW SERIES',
  'SHOW MEASUREMENTS',
  'SHOW FIELD KEYS',
  'SHOW TAG KEYS',
  'SHOW TAG VALUES WITH KEY = host',
  'SHOW SERIES WHERE time > 20',
]

/** Some reach no point, some all of them. */
export function randomDeletion(random: () => number, seriesCount: number): string {
  const pick = (count: number): number => Math.floor(random() * count)
  const tags = [
    `host = 'h${pick(seriesCount)}'`,
    `host =~ /h[${pick(10)}${pick(10)}]/`,
    `dc != 'd${pick(3)}'`,
    `dc = 'd${pick(3)}'`,
  ][pick(4)]
  const startNs = pick(60)
  const time = [`time >= ${startNs} AND time < ${startNs + pick(15)}`, `time < ${pick(30)}`, `time = ${startNs}`][
    pick(3)
  ]
  const where = [` WHERE ${tags} AND ${time}`, ` WHERE ${time}`, ` WHERE ${tags}`][Math.min(2, pick(5))]
  if (random() < 0.04) return ['DELETE FROM m', 'DROP SERIES FROM /m/', 'DROP MEASUREMENT m'][pick(3)]
  if (random() < 0.2) return `DROP SERIES FROM m WHERE ${tags}`
  return `DELETE FROM m${where}`
}

/** Sums in another order differ in the last digits. */
export function roundFloats(json: string): string {
  return json.replace(/\d+\.\d{8,}(e-?\d+)?/g, (text) => String(Number(Number(text).toPrecision(12))))
}

/** Of any size: files are read with as few bytes a value as their integers need. */
function randomInteger(random: () => number): bigint {
  const limit = 2n ** BigInt(Math.floor(random() * 64))
  return [limit - 1n, -limit, BigInt(Math.floor(random() * 10))][Math.floor(random() * 3)]
}

/** Times begin at `startNs`. */
export function randomLines(random: () => number, seriesCount: number, startNs = 0): string {
  const lines: string[] = []
  for (let i = 0; i < 60; i++) {
    const host = Math.floor(random() * seriesCount)
    const fields = [
      `f=${(random() * 10).toFixed(3)}`,
      `i=${Math.floor(random() * 10)}i`,
      `s="${'xyz'[Math.floor(random() * 3)]}"`,
      `b=${random() < 0.5}`,
      `w=${randomInteger(random)}i`,
    ].filter(() => random() < 0.7)
    if (fields.length === 0) fields.push('i=1i')
    lines.push(`m,host=h${host},dc=d${host % 3} ${fields.join(',')} ${startNs + Math.floor(random() * 60)}`)
  }
  return lines.join('\n')
}

/** Mulberry32. */
export function seededRandom(seed: number): () => number {
  let state = seed
  return () => {
    state = (state + 0x6d2b79f5) | 0
    let t = Math.imul(state ^ (state >>> 15), 1 | state)
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t
    return ((t ^ (t >>> 14)) >>> 0) / 4294967296
  }
}
