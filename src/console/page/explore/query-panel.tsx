/** The choice as a query in each language, to read, edit, run, or copy for Grafana. */

import { lazy, Suspense, useEffect, useState } from 'react'
import { ClientError } from '../../../client/client-error.js'
import type { SessionPolicy } from '../../../client/documents/session-document.js'
import { forGrafana } from '../../model/for-grafana.js'
import { printQuery } from '../../model/print-query.js'
import { findErrorPlace, mayRemoveData } from '../../model/typed-text.js'
import { LANGUAGES } from '../../model/view.js'
import { useServer } from '../hooks/use-server.js'
import { show, useView } from '../hooks/use-view.js'
import { CopyButton, Segments } from '../parts/controls.js'
import { Notice } from '../parts/states.js'
import type { Answering, Subject } from './use-answer.js'

/** It is half of the console's code, and the first chart does not wait for it. */
const Editor = lazy(() => import('../editor/editor.js'))

interface QueryPanelProps {
  readonly policy: SessionPolicy
  readonly subject: Subject | null
  readonly answering: Answering
}

export function QueryPanel({ policy, subject, answering }: QueryPanelProps) {
  const { session } = useServer()
  const { language, tags, fn, span, shape, isStoredOnly } = useView()
  const { choice, typed, error } = answering
  // An edit lasts until the user chooses or runs something else. A refresh, which only moves the times, leaves it alone.
  const origin = JSON.stringify([language, typed || [subject?.field.name, tags, fn, span, shape]])
  const [edit, setEdit] = useState<{ readonly origin: string; readonly text: string } | null>(null)
  const [asked, setAsked] = useState('')
  const [isEditorDue, setIsEditorDue] = useState(false)
  useEffect(() => {
    if (!answering.isLoading) setIsEditorDue(true)
  }, [answering.isLoading])
  const isEdited = edit?.origin === origin
  const text = isEdited ? edit.text : typed || (choice ? printQuery(choice, language) : '')
  const run = (isConfirmed: boolean) => {
    const mustAsk = !isConfirmed && mayRemoveData(text, language)
    setAsked(mustAsk ? text : '')
    if (!mustAsk && text.trim() !== '') answering.run(text)
  }
  const reset = () => {
    setEdit(null)
    answering.showChoice()
  }
  const { flux, ...others } = LANGUAGES
  const errorPlace = error instanceof ClientError && text === typed ? findErrorPlace(error, text) : null
  return (
    <>
      <div className="row">
        <Segments
          label="Language"
          options={session.is_flux_enabled ? LANGUAGES : others}
          value={language}
          onChange={(language) => show({ language, text: '' })}
        />
        {session.policies.some(({ database, is_rollup }) => is_rollup && database === policy.database) && (
          <button
            type="button"
            title="Run the query with rollups=off"
            aria-pressed={isStoredOnly}
            onClick={() => show({ isStoredOnly: !isStoredOnly })}
          >
            Raw points only
          </button>
        )}
        <span className="spacer" />
        {(isEdited || typed !== '') && subject && (
          <button type="button" className="plain" onClick={reset}>
            Back to the choice
          </button>
        )}
        <CopyButton text={forGrafana(text, language)}>Copy for Grafana</CopyButton>
        <button type="button" className="primary" title="Ctrl+Enter" onClick={() => run(false)}>
          Run
        </button>
      </div>
      {asked !== '' && asked === text && (
        <Notice kind="warning">
          <span>This statement may remove or change data in {policy.database}.</span>
          <button type="button" className="danger" onClick={() => run(true)}>
            Run it
          </button>
        </Notice>
      )}
      <Suspense fallback={<pre>{text}</pre>}>
        {isEditorDue ? (
          <Editor
            key={language}
            text={text}
            language={language}
            policy={policy}
            measurement={subject?.measurement ?? null}
            errorPlace={errorPlace}
            onChange={(text) => setEdit({ origin, text })}
            onRun={() => run(false)}
          />
        ) : (
          <pre>{text}</pre>
        )}
      </Suspense>
    </>
  )
}
