/**
 * Masks characters that control a terminal, because stored names and values may contain any character. These are escape
 * sequences, and characters that change the direction of text, so that a name looks like another one. Every text for a
 * terminal must pass through here.
 */

/** C0 without tab and newline, C1, and the marks, embeddings, overrides and isolates of the bidirectional algorithm. */
const CONTROLS = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g
/** The control characters that JSON does not escape. */
const CONTROLS_IN_JSON = /[\u007f-\u009f\u061c\u200e\u200f\u202a-\u202e\u2066-\u2069]/g

export function maskControls(text: string): string {
  return text.replace(CONTROLS, '\ufffd')
}

/** Masks text for a terminal. Files and pipes get every character. */
export function maskFor(stream: { readonly isTTY?: boolean }, text: string): string {
  return stream.isTTY === true ? maskControls(text) : text
}

/** Escapes control characters in JSON text, so that the document keeps its meaning. */
export function escapeControls(json: string): string {
  return json.replace(CONTROLS_IN_JSON, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`)
}
