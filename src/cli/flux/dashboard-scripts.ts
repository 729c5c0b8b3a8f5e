/** Finds the Flux in a dashboard of Grafana: the queries of panels, variables and annotations, at any depth. Pure. */

/** The saved value of each variable. Null if it has none, or several. */
export type Variables = ReadonlyMap<string, string | null>

export interface DashboardScript {
  /** Such as `CPU, query A`. */
  readonly place: string
  readonly text: string
}

/** A data source's language is not part of the dashboard, so the text decides. */
const FLUX = /\|>|^\s*import\s+(\w+\s+)?"|\bfrom\s*\(\s*bucket|\bbuckets\s*\(\s*\)/m

export function readDashboard(document: unknown): { scripts: DashboardScript[]; variables: Variables } {
  const scripts: DashboardScript[] = []
  const variables = new Map<string, string | null>()
  const waiting = [{ node: document, owner: '', isVariable: false }]
  while (waiting.length > 0) {
    const { node, isVariable, ...parent } = waiting.pop()!
    if (typeof node !== 'object' || node === null) continue
    const { title, name, id, targets, refId, query, current } = node as Record<string, unknown>
    const isDeclaration = isVariable && typeof name === 'string'
    if (isDeclaration) variables.set(name, singleValue(Object(current).value))
    const label = isDeclaration ? `variable ${name}` : title || name || (targets && id && `panel ${id}`)
    const owner = typeof label === 'string' && label !== '' ? label : parent.owner
    // The "query" of a constant or a list is its value, which may be a part of a script.
    if (typeof query === 'string' && FLUX.test(query) && (!isDeclaration || Object(node).type === 'query'))
      scripts.push({
        place: typeof refId === 'string' && !isVariable ? `${owner}, query ${refId}` : owner,
        text: query,
      })
    for (const [key, child] of Object.entries(node).reverse())
      waiting.push({
        node: child,
        owner,
        isVariable: isVariable || ['templating', 'variables', '__inputs'].includes(key),
      })
  }
  return { scripts, variables }
}

function singleValue(value: unknown): string | null {
  const single = Array.isArray(value) && value.length === 1 ? value[0] : value
  return typeof single === 'string' ? single : null
}
