/** JSON for stored metadata: bigints as `{"$bigint":"…"}`, maps as `{"$map":[[key, value]…]}`, all other values as usual. */

export function printJson(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => {
    if (typeof item === 'bigint') return { $bigint: String(item) }
    if (item instanceof Map) return { $map: [...item] }
    return item
  })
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
