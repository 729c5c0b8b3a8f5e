// Preloaded into a server: it speaks the cluster's protocol of the first release, as a node that is not upgraded yet.
import { register } from 'node:module'

const hooks = `
export async function load(url, context, nextLoad) {
  const module = await nextLoad(url, context)
  if (!url.endsWith('/cluster/transport/requests.js')) return module
  const source = String(module.source).replace(/PROTOCOL_VERSION = \\d+/, 'PROTOCOL_VERSION = 4')
  return { ...module, source }
}`
register(`data:text/javascript,${encodeURIComponent(hooks)}`)
