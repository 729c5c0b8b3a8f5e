/** JSON for stored metadata: bigints as `{"$bigint":"…"}`, maps as `{"$map":[[key, value]…]}`, all other values as usual. */

export function printJson(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => {
    if (typeof item === 'bigint') return { $bigint: String(item) }
    if (item instanceof Map) return { $map: [...item] }
    return item
  })
}

const printed = new WeakMap<object, string>()

/** As `printJson`, for a state that is immutable. Its successor shares most members and list entries, and those are not printed again. */
export function printState(state: object): string {
  const members = Object.entries(state).filter(([, value]) => value !== undefined)
  return `{${members.map(([key, value]) => `${JSON.stringify(key)}:${printOnce(value)}`).join()}}`
}

function printOnce(value: unknown): string {
  if (typeof value !== 'object' || value === null) return printJson(value)
  if (!printed.has(value))
    printed.set(value, Array.isArray(value) ? `[${value.map(printOnce).join()}]` : printJson(value))
  return printed.get(value)!
}

/** `JSON.parse` with a reviver takes five times as long. */
export function parseJson(text: string): unknown {
  return revive(JSON.parse(text))
}

function revive(value: unknown): unknown {
  if (value === null || typeof value !== 'object') return value
  const parts = value as Record<string, unknown>
  if (parts.$bigint !== undefined) return BigInt(parts.$bigint as string)
  if (Array.isArray(value)) return value.map(revive)
  for (const key in parts) if (typeof parts[key] === 'object') parts[key] = revive(parts[key])
  return parts.$map === undefined ? value : new Map(parts.$map as [unknown, unknown][])
}
