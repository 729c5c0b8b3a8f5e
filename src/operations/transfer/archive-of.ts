/** Recognises archives and compressed files other than gzip by their first bytes. Read as text, they would give nonsense. */

/** Patterns for the bytes in hexadecimal. The mark of tar stands at byte 257. */
const ARCHIVES = [
  [/^504b0304/, 'a zip archive', 'unzip; for a workbook add --format xlsx'],
  [/^377abcaf271c/, 'a 7z archive', '7z x'],
  [/^526172211a07/, 'a RAR archive', 'unrar x'],
  [/^.{514}7573746172(?:00|202000)/, 'a tar archive', 'tar -xf'],
  [/^28b52ffd/, 'compressed with Zstandard', 'zstd -d'],
  [/^fd377a585a00/, 'compressed with xz', 'xz -d'],
  [/^425a683\d314159265359/, 'compressed with bzip2', 'bzip2 -d'],
] as const

/** null when the bytes begin no archive. */
export function archiveOf(head: Buffer): { readonly what: string; readonly hint: string } | null {
  const hex = head.toString('hex', 0, 265)
  const [, what, tool] = ARCHIVES.find(([mark]) => mark.test(hex)) ?? []
  return what === undefined ? null : { what, hint: `extract it first, with ${tool}` }
}
