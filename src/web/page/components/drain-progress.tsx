// The progress of a drain: the remaining tasks, their deadlines, and what the drain waits for.

import { addressText } from '../../../lists/address.ts'
import type { AgentDrain, DrainingTask } from '../../../messages/draining.ts'
import { formatNumber, plural } from '../data/format.ts'
import { Ago, Due } from './time.tsx'
import { agentHref, frameworkHref, taskHref } from '../data/routes.ts'
import { StateBadge } from './state-badge.tsx'

export interface DrainProgressProps {
  readonly drain: AgentDrain
  /** Whether to show the agent's name, as a link. */
  readonly isNamed?: boolean
}

export function DrainProgress({ drain, isNamed = false }: DrainProgressProps) {
  const { agent_id: id, state, since, tasks, left, until, waits_for: why } = drain
  const isDone = state === 'drained'
  const name = addressText(drain) || id
  return (
    <section class="drain boxed" aria-label={`Drain of ${name}`}>
      <p>
        {isNamed && (
          <>
            <a href={agentHref(id)} title={id}>
              {name}
            </a>{' '}
          </>
        )}
        <strong>{isDone ? 'Drained' : 'Draining'}</strong>
        {since !== undefined && (
          <>
            , started <Ago atMs={since * 1000} />
          </>
        )}
        {isDone
          ? ': no tasks are running. Reactivate the agent when the machine is ready.'
          : `: ${tasks === 0 ? 'no task is' : `${plural(tasks, 'task')} ${tasks === 1 ? 'is' : 'are'}`} left`}
        {until !== undefined && tasks > 0 && (
          <>
            , {tasks === 1 ? 'and' : 'the last one'} will be force-killed{' '}
            <Due atMs={until * 1000} />
          </>
        )}
        {!isDone && '.'}
      </p>
      {why !== undefined && <p class="waits">Waiting: {why}.</p>}
      {drain.mark_gone && !isDone && <p>The agent will be marked gone once it is drained.</p>}
      {left.length > 0 && (
        <ul class="left">
          {left.map(task => (
            <Left key={`${task.framework_id} ${task.id}`} task={task} />
          ))}
          {tasks > left.length && <li>and {formatNumber(tasks - left.length)} more</li>}
        </ul>
      )}
    </section>
  )
}

function Left({ task }: { readonly task: DrainingTask }) {
  return (
    <li>
      <StateBadge state={task.state} />{' '}
      <a class="name" href={taskHref(task.framework_id, task.id)}>
        {task.name || task.id}
      </a>{' '}
      of <a href={frameworkHref(task.framework_id)}>{task.framework}</a>
      {task.until !== undefined && (
        <>
          , will be force-killed <Due atMs={task.until * 1000} />
        </>
      )}
    </li>
  )
}
