/** The text of a problem for `top` and the console, which list the problems of all nodes together. Pure. */

import type { ServerSample } from '../documents/server-sample.ts'
import type { StatusNotice } from './node-reasons.ts'

/** Returns the text with the name of the problem's node in it: where the text mentions that node, or else in front. */
export function textWithNode(
  { nodes }: Pick<ServerSample, 'nodes'>,
  { node, text }: Pick<StatusNotice, 'node' | 'text'>,
): string {
  if (node === 0 || nodes.length === 1) return text
  const id = `node ${node}`
  const name = nodes.find((each) => each.id === id)?.name || id
  // "node db" is no mention in "node db-2" or "node db:9087".
  const mention = new RegExp(`node (?:${node}|${RegExp.escape(name)})(?![.:#-]?\\w)`)
  return mention.test(text) ? text.replace(mention, () => name) : `${name}: ${text}`
}
