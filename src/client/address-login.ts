/** An address may name a user: `http://ada:secret@db1:8086`, also without `http://`. */

export interface AddressLogin {
  readonly username?: string
  readonly password?: string
}

/** Empty when the address names no user, or is no address. */
export function loginOf(address: string): AddressLogin {
  const text = /^https?:\/\//i.test(address) ? address : `http://${address}`
  if (!URL.canParse(text)) return {}
  // Not from the URL, which escapes some characters and not a single `%`.
  const [, username = '', password = ''] = /^https?:\/\/([^:/?#]*)(?::([^/?#]*))?@/i.exec(text) ?? []
  return {
    ...(username !== '' && { username: decodeIfValid(username) }),
    ...(password !== '' && { password: decodeIfValid(password) }),
  }
}

/** For messages and files. Of a text that is no address, everything before the last `@` may be a password. */
export function withoutLogin(address: string): string {
  const isAddress = URL.canParse(/^https?:\/\//i.test(address) ? address : `http://${address}`)
  return address.replace(isAddress ? /^(https?:\/\/)?[^/?#]*@/i : /^(https?:\/\/)?.*@/i, '$1')
}

/** `https://ada:secret@db1` → `https://db1`, anywhere in a text. */
export function withoutCredentials(text: string): string {
  return text.replace(/\b(https?:\/\/)[^\s/?#]*@/gi, '$1')
}

/** `http://ada:secret@db1` → `http://ada@db1`. */
export function withoutPassword(address: string): string {
  const { username, password } = loginOf(address)
  if (password === undefined) return username === undefined ? withoutLogin(address) : address
  return withoutLogin(address).replace(
    /^(https?:\/\/)?/i,
    (scheme) => `${scheme}${encodeURIComponent(username ?? '')}@`,
  )
}

/** Returns the text unchanged when it has a `%` that begins no valid code. */
export function decodeIfValid(text: string): string {
  try {
    return decodeURIComponent(text)
  } catch {
    return text
  }
}
