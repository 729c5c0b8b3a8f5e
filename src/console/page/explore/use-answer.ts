/**
 * Decides what runs: the choice, the query of the address, or a text that may change data. Such a text runs once for each click, and never
 * enters the address. So no link, reload or Back can run it.
 */

import { useState } from 'react'
import type { SessionPolicy } from '../../../client/documents/session-document.js'
import { type Choice, functionOf } from '../../model/choice.js'
import { type Answer, loadChoice, loadTyped } from '../../model/load-answer.js'
import { intervalsOf } from '../../model/time-span.js'
import { onlyReads } from '../../model/typed-text.js'
import { type Load, useLoad } from '../hooks/use-load.js'
import { useServer } from '../hooks/use-server.js'
import { show, useView } from '../hooks/use-view.js'

/** The parts of a choice that come from the schema. */
export type Subject = Pick<Choice, 'policy' | 'measurement' | 'field' | 'fieldNames' | 'tagKeys'>

export interface Answering extends Load<Answer> {
  /** It is known before its answer, and while a typed query is shown. */
  readonly choice: Choice | null
  /** '' while the choice is shown. */
  readonly typed: string
  /** The address has a text that may change data, and it waits for a click. */
  readonly isHeld: boolean
  run(text: string): void
  showChoice(): void
}

const LIVE_EVERY_MS = 2000

export function useAnswer(policy: SessionPolicy, subject: Subject | null, isPaused: boolean): Answering {
  const { client, reloadSession } = useServer()
  const view = useView()
  const { language, tags, span, isStoredOnly } = view
  const fn = subject && functionOf(view, subject.field)
  const choose = (): Choice | null =>
    subject && { ...subject, ...intervalsOf(span, client.nowMs()), tags, fn: fn!, isCombined: false }

  const question = JSON.stringify([subject?.field.name, tags, view.fn, span, view.text, language])
  const [clicked, setClicked] = useState<{
    readonly text: string
    readonly question: string
    readonly id: number
  } | null>(null)
  const once = clicked?.question === question ? clicked : null
  if (clicked !== once) setClicked(null)

  const typed = once?.text ?? view.text
  const isHeld = once === null && typed !== '' && !onlyReads(typed, language)
  const key = once?.id ?? (typed === '' ? subject && [subject, tags, fn, span] : [typed, language, isStoredOnly])
  const load = useLoad(
    isHeld ? null : key,
    (signal) => {
      if (typed === '') return loadChoice(client, choose()!, signal)
      const loading = loadTyped(client, { text: typed, language, policy, isStoredOnly }, signal)
      return once ? loading.finally(reloadSession) : loading
    },
    { keepsValue: true, refreshMs: view.isLive && once === null && !isPaused ? LIVE_EVERY_MS : 0 },
  )
  const run = (text: string) => {
    if (!onlyReads(text, language)) return setClicked({ text, question, id: performance.now() })
    setClicked(null)
    if (text === view.text) load.reload()
    else show({ text })
  }
  const showChoice = () => {
    setClicked(null)
    show({ text: '' })
  }
  return { ...load, choice: (!load.isLoading && load.value?.choice) || choose(), typed, isHeld, run, showChoice }
}
