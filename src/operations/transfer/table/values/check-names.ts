/** Checks names of time zones and encodings that users give. */

import { TableFault } from '../cell.js'

export function checkTimeZone(name: string): string {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone: name }).resolvedOptions().timeZone
  } catch (cause) {
    throw new TableFault(`there is no time zone ${name}; examples are Europe/Zurich and UTC`, {
      answers: ['--timezone Europe/Zurich'],
      cause,
    })
  }
}

export function checkEncoding(name: string): string {
  try {
    return new TextDecoder(name).encoding
  } catch (cause) {
    throw new TableFault(`there is no encoding ${name}; examples are windows-1252, utf-16le, shift_jis`, {
      answers: ['--encoding windows-1252'],
      cause,
    })
  }
}
