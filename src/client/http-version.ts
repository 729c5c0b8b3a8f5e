/**
 * Spread this into the options of each agent of undici. Over TLS it would offer HTTP/2, where it takes a cancelled stream without a length
 * for a whole response.
 */
export const HTTP_1_ONLY = { allowH2: false } as const
