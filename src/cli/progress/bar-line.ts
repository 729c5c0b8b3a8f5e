/** The terminal line of the progress bar. It has no newline, so other output must erase it first. The next update draws it again. */

const CLEAR_LINE = '\r\u001b[2K'

interface Stream {
  write(text: string): unknown
}

let shownOn: Stream | null = null

export function drawBar(stream: Stream, text: string): void {
  stream.write(CLEAR_LINE + text)
  shownOn = stream
}

export function eraseBar(): void {
  shownOn?.write(CLEAR_LINE)
  shownOn = null
}
