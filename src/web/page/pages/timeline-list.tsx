// Renders a task's state transitions with their durations and reasons, and its upcoming deadlines.

import type { Deadline } from '../../../messages/task-details.ts'
import { parseStatusMessage } from '../data/status-message.ts'
import { formatDuration } from '../data/format.ts'
import { Ago, Due, Since } from '../components/time.tsx'
import type { Task } from '../data/state.ts'
import { StateBadge } from '../components/state-badge.tsx'
import { toneOf } from '../data/task-state.ts'
import { type Step, timelineOf } from '../data/timeline.ts'

export interface TimelineProps {
  readonly task: Task
  readonly deadlines?: readonly Deadline[]
}

export function Timeline({ task, deadlines = [] }: TimelineProps) {
  const steps = timelineOf(task)
  return (
    <>
      {steps.length === 0 && (
        <p class="note">
          No status update yet: the agent is fetching files or an image, or has not received the
          task. See the agent’s log.
        </p>
      )}
      <ol class="timeline" aria-label="States of the task">
        {steps.map((step, index) => (
          <li key={`${index} ${step.state}`} class={toneOf(step.state)}>
            <div>
              <StateBadge state={step.state} /> <Ago atMs={step.atMs} />
              {step.healthy === false && <span class="badge bad">Unhealthy</span>}
            </div>
            <Lasted step={step} />
            <Why step={step} />
          </li>
        ))}
        {deadlines.map(({ what, time, text }) => (
          <li key={what} class="next">
            <div>
              <Due atMs={time * 1000} />
            </div>
            <p class="why">{text}</p>
          </li>
        ))}
      </ol>
    </>
  )
}

function Why({ step: { message, reason } }: { readonly step: Step }) {
  if (!message && !reason) return null
  const { sentence, details } = parseStatusMessage(message)
  return (
    <div class="why">
      {sentence} {reason && <code>{reason}</code>}
      {details && (
        <details>
          <summary>Counters</summary>
          <pre>{details}</pre>
        </details>
      )}
    </div>
  )
}

function Lasted({ step }: { readonly step: Step }) {
  if (step.lastedMs !== undefined)
    return <div class="lasted">for {formatDuration(step.lastedMs)}</div>
  if (!step.ongoing) return null
  return (
    <div class="lasted">
      for <Since atMs={step.atMs} /> so far
    </div>
  )
}
