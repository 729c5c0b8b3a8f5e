const identities = new WeakMap<object, number>()
let lastIdentity = 0

/** A number that stands for the object, and does not keep it alive. No other object ever gets the same. */
export function identityOf(object: object): number {
  let identity = identities.get(object)
  if (identity === undefined) identities.set(object, (identity = ++lastIdentity))
  return identity
}
