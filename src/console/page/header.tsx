/** The top of every page: navigation, the verdict on the server, the time zone and the login. */

import { SESSION_PATH } from '../../client/documents/session-document.ts'
import { pairsOf, type TokenTag } from '../../client/documents/token-documents.ts'
import { textWithNode } from '../../client/health/text-with-node.ts'
import type { ChoiceChange } from '../model/change.ts'
import { isUnanswered } from '../model/with-timeout.ts'
import { useAction } from './hooks/use-action.ts'
import { forgetKept } from './hooks/use-kept.ts'
import { useServer } from './hooks/use-server.ts'
import { addressOf, show, useView } from './hooks/use-view.ts'
import { ActionButton, Logo, Menu, Segments } from './parts/controls.tsx'
import { Failure, sentenceOf } from './parts/states.tsx'

export function Header({ error }: { readonly error: Error | null }) {
  const { client, session } = useServer()
  const { page, isUtc } = useView()
  const logOut = useAction()
  const endSession = async (change: ChoiceChange) => {
    await change.send((signal) => client.json(SESSION_PATH, { method: 'DELETE', signal }))
    forgetKept()
  }
  return (
    <header className="header">
      <Logo />
      <nav aria-label="Pages">
        <a href={addressOf({ page: 'explore' })} aria-current={page === 'explore' && 'page'}>
          Explore
        </a>
        <a href={addressOf({ page: 'connect' })} aria-current={page === 'connect' && 'page'}>
          Connect
        </a>
      </nav>
      <Verdict error={error} />
      {session.tag && <TagNote tag={session.tag} />}
      <Segments
        label="Time zone"
        options={{ local: 'Local', utc: 'UTC' }}
        value={isUtc ? 'utc' : 'local'}
        onChange={(zone) => show({ isUtc: zone === 'utc' })}
      />
      {session.state === 'logged-in' && (
        <ActionButton action={logOut} title={`Logged in as ${session.name}`} onClick={() => logOut.run(endSession)}>
          Log out
        </ActionButton>
      )}
      <Failure error={logOut.error} />
    </header>
  )
}

function TagNote({ tag }: { readonly tag: TokenTag }) {
  const pairs = pairsOf(tag)
  return (
    <span className="muted" title={`This token sees only the series with ${pairs.join(' or ')}`}>
      Only {pairs.length === 1 ? pairs[0] : `${pairs.length} values of ${tag.key}`}
    </span>
  )
}

/** The same reasons and notices as in `debug status`. */
function Verdict({ error }: { readonly error: Error | null }) {
  const { sample } = useServer()
  if (error)
    return (
      <span className="verdict critical" title={error.message}>
        {isUnanswered(error) && error.status !== 503 ? 'No response' : sentenceOf(error.message)}
      </span>
    )
  if (!sample?.verdict) return null
  const { reasons, notices } = sample.verdict
  const level = reasons.some(({ severity }) => severity === 'critical')
    ? 'critical'
    : reasons.length > 0
      ? 'warning'
      : 'healthy'
  const title =
    reasons.length > 0
      ? 'Needs attention'
      : `Healthy${notices.length > 0 ? ` · ${notices.length} ${notices.length === 1 ? 'notice' : 'notices'}` : ''}`
  return (
    <Menu label={<span className={`verdict ${level}`}>{title}</span>} isAtEnd>
      <ul className="findings">
        {[...reasons, ...notices].map(({ text, hint, node }) => (
          <li key={`${node} ${text}`}>
            {textWithNode(sample, { node, text })}
            {hint && <small>{sentenceOf(hint)}</small>}
          </li>
        ))}
        {reasons.length + notices.length === 0 && <li>The server has found nothing that needs your attention.</li>}
      </ul>
    </Menu>
  )
}
