// How a view gets its data: it names a path of the master, and is rendered again whenever the answer changes.
//
//     const { value, problem } = useAnswer<Why>(`why?${new URLSearchParams({ agent: id })}`)

import { createContext } from 'preact'
import { useContext, useEffect, useState } from 'preact/hooks'
import { type Answer, type Answers, NOTHING } from './answers.ts'

/** Set by the page around all views. */
export const AnswersContext = createContext<Answers | undefined>(undefined)

/**
 * The master's answer to `GET path`, renewed every second while the page is visible. `path` is relative to the page: `list/tasks?limit=50`.
 * Without a path nothing is asked. After a new path, `value` is undefined until its answer is there.
 */
export function useAnswer<T>(path: string | undefined, everyMs = 1000): Answer<T> {
  const answers = useAnswers()
  const [, drawAnew] = useState<Answer | undefined>(undefined)
  useEffect(
    () => (path === undefined ? undefined : answers.watch(path, everyMs, drawAnew)),
    [answers, path, everyMs],
  )
  return (path === undefined ? NOTHING : answers.get(path)) as Answer<T>
}

/** For buttons: `renew('list/tasks')` asks again at once for all that may have changed. */
export function useAnswers(): Answers {
  const answers = useContext(AnswersContext)
  if (!answers)
    throw new Error('This component must be rendered inside the cache’s context provider.')
  return answers
}
