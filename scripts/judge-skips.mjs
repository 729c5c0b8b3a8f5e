// Says why tests were skipped. `needs` of test/support/needs.ts puts the reason into the name of a test.

/**
 * `names` are those of the skipped tests. `allowed` has a key for each need that may be missing; with null, every skip is allowed.
 * Returns a line for each missing need, and a failure for each test whose skip is not allowed.
 */
export function judgeSkips(names, allowed) {
  const counts = new Map()
  const failures = []
  for (const name of names) {
    const needs = [...name.matchAll(/\[needs ([^\]]+)\]/g)].flatMap(([, list]) => list.split(', '))
    for (const need of new Set(needs)) counts.set(need, (counts.get(need) ?? 0) + 1)
    const isAllowed = allowed === null || (needs.length > 0 && needs.every((need) => Object.hasOwn(allowed, need)))
    if (!isAllowed) failures.push(`${name}: skipped, and not listed with a reason`)
  }
  const lines = [...counts].sort().map(([need, count]) => {
    const reason = allowed?.[need] === undefined ? '' : `: ${allowed[need]}`
    return `skipped: ${count} ${count === 1 ? 'test needs' : 'tests need'} ${need}${reason}`
  })
  return { lines, failures }
}
