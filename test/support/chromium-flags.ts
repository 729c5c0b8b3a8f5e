/** The flags with which tests start Chromium: without a window, and without requests of its own. */

export function chromiumFlags(profileFolder: string): string[] {
  const flags = ['--headless', '--disable-gpu', '--disable-quic', '--no-first-run', '--disable-background-networking']
  flags.push('--disable-component-update', '--disable-sync', `--user-data-dir=${profileFolder}`)
  if (process.getuid?.() === 0) flags.push('--no-sandbox')
  return flags
}
