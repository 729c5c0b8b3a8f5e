/** Refuses options of the first admin that would leave the server open, although the user believes that it has a password. */

import { ConfigError } from './load-config.ts'
import type { LoadedConfig } from './loaded-config.ts'

export function checkFirstAdmin({ values, origins }: LoadedConfig): void {
  const origin = origins['http.admin-password']
  if (values['http.admin-password'] !== '') {
    if (!values['http.auth-enabled'])
      refuse(
        'http.admin-password protects nothing without http.auth-enabled; turn authentication on, or remove the password',
      )
    if (values['http.admin-user'] === '') refuse('http.admin-user is empty')
  } else if (origin.kind === 'environment' && values['http.auth-enabled']) {
    // An empty file, or a variable that a script has filled from an unset one.
    refuse(`${origin.name} gives an empty password; set one, or remove the variable`)
  }
}

function refuse(fault: string): never {
  throw new ConfigError([fault])
}
