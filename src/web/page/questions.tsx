// The contents of the confirmation dialogs for operator actions. Each states the effect and the
// number of affected tasks.

import { addressText } from '../../lists/address.ts'
import type { Holding } from '../../messages/holding.ts'
import { deactivate, drain, giveBack, killTask, markGone, reactivate, tearDown } from './act.ts'
import type { Question } from './act-button.tsx'
import { amountsText, formatNumber, plural } from './format.ts'

export interface TaskMeant {
  readonly id: string
  readonly name: string
  readonly frameworkId: string
  readonly framework: string
  readonly host: string
}

export const killing = ({ id, name, frameworkId, framework, host }: TaskMeant): Question => ({
  title: 'Kill the task?',
  verb: 'Kill 1 task',
  says: (
    <>
      <p>
        <strong>{name || id}</strong> of framework <strong>{framework}</strong> on {host} receives
        SIGTERM, then SIGKILL if it does not exit within the grace period.
      </p>
      <p>
        The framework is notified that an operator killed the task, and may start a replacement.
      </p>
    </>
  ),
  grace: { label: 'Seconds between SIGTERM and SIGKILL', usual: 'the task’s grace period' },
  done: 'The kill request was sent to the agent. The task’s state changes when it exits.',
  deed: seconds => killTask(frameworkId, id, seconds),
})

export interface FrameworkMeant {
  readonly id: string
  readonly name: string
  /** Number of non-terminal tasks. */
  readonly tasks: number
}

export const tearingDown = ({ id, name, tasks }: FrameworkMeant): Question => ({
  title: 'Tear down the framework?',
  verb: tasks === 0 ? 'Tear down the framework' : `Tear down and kill ${plural(tasks, 'task')}`,
  says: (
    <>
      <p>
        <strong>{name}</strong> is removed permanently.{' '}
        {tasks === 0
          ? 'It has no tasks.'
          : tasks === 1
            ? 'Its task is killed.'
            : `All ${plural(tasks, 'task')} are killed.`}{' '}
        Its scheduler is disconnected and cannot register with this ID again. Reservations for its
        roles remain.
      </p>
      <p>This cannot be undone.</p>
    </>
  ),
  done: 'The framework was torn down.',
  deed: () => tearDown(id),
  isFinal: true,
})

export interface AgentMeant {
  readonly id: string
  readonly host: string
  /** Number of non-terminal tasks. */
  readonly tasks: number
  /** Whether the master has no connection to the agent at present. */
  readonly isAway: boolean
}

/** `no task`, `1 task`, `12 tasks`. */
const count = (tasks: number): string => (tasks === 0 ? 'no task' : plural(tasks, 'task'))

export const draining = ({ id, host, tasks, isAway }: AgentMeant): Question => ({
  title: 'Drain the agent?',
  verb: tasks === 0 ? 'Drain the agent' : `Drain and kill ${count(tasks)}`,
  says: (
    <>
      <p>
        <strong>{host}</strong> runs {count(tasks)}.{' '}
        {tasks > 0 && (tasks === 1 ? 'It is killed. ' : 'All of them are killed. ')}
        No tasks are launched on the agent until you reactivate it. Reservations and volumes remain.
      </p>
      {isAway && <p>The agent is disconnected: the drain starts when it reconnects.</p>}
    </>
  ),
  grace: { label: 'Maximum grace period in seconds', usual: 'each task’s grace period' },
  done: 'The agent is draining. Its page shows the remaining tasks.',
  deed: seconds => drain(id, seconds),
})

export const deactivating = ({ id, host, tasks }: AgentMeant): Question => ({
  title: 'Deactivate the agent?',
  verb: 'Deactivate the agent',
  says: (
    <p>
      <strong>{host}</strong> is not offered to frameworks until you reactivate it. No tasks are
      killed
      {tasks > 0 && `: ${count(tasks)} ${tasks === 1 ? 'keeps' : 'keep'} running`}.
    </p>
  ),
  done: 'The agent was deactivated.',
  deed: () => deactivate(id),
})

export const reactivating = ({ id, host }: AgentMeant): Question => ({
  title: 'Reactivate the agent?',
  verb: 'Reactivate the agent',
  says: (
    <p>
      <strong>{host}</strong> is offered to frameworks again, which may launch tasks on it
      immediately.
    </p>
  ),
  done: 'The agent was reactivated.',
  deed: () => reactivate(id),
})

export const markingGone = ({ id, host, tasks, isAway }: AgentMeant): Question => ({
  title: 'Mark the agent as permanently gone?',
  verb: tasks === 0 ? 'Mark gone' : `Mark gone and abandon ${count(tasks)}`,
  says: (
    <>
      <p>
        <strong>{host}</strong> can never register with this ID again, and its reservations and
        volumes are no longer offered. Their data is not deleted.{' '}
        {tasks === 0
          ? isAway
            ? 'It has no known tasks.'
            : 'It runs no tasks.'
          : `Frameworks are notified that ${count(tasks)} ${tasks === 1 ? 'is' : 'are'} gone.`}{' '}
        The agent shuts down{isAway && ' if it reconnects'}, and terminates all its tasks.
      </p>
      <p>This cannot be undone. Use it when the host is permanently lost.</p>
    </>
  ),
  done: 'The agent was marked gone.',
  deed: () => markGone(id),
  isFinal: true,
})

const isWithin = (role: string, top: string) => role === top || role.startsWith(`${top}/`)

/** The master releases all dynamic reservations of the role and its subroles on the agent, so the dialog lists all of them. */
export function givingBack(row: Holding, all: readonly Holding[]): Question {
  const these = all.filter(
    one => one.agent_id === row.agent_id && !one.static && isWithin(one.role, row.role),
  )
  const volumes = these.filter(({ volume }) => volume !== undefined).length
  const deletes = volumes > 0 ? `, and delete ${plural(volumes, 'volume')}` : ''
  return {
    title: 'Release the reservations?',
    verb: `Release ${plural(these.length, 'reservation')}${deletes}`,
    says: (
      <>
        <p>
          These resources of <strong>{row.role}</strong> on <strong>{addressText(row)}</strong>{' '}
          become available to all roles:
        </p>
        <ul class="plain">
          {these.slice(0, MAX_NAMED).map(one => (
            <li key={`${one.role} ${one.volume} ${one.principal}`}>
              {one.volume !== undefined && `volume ${one.volume}, with all its data: `}
              {amountsText(one.amounts ?? {})}
              {one.role !== row.role && ` (${one.role})`}
              {one.in_use && ' – in use, and not released while tasks use it'}
            </li>
          ))}
          {these.length > MAX_NAMED && <li>and {formatNumber(these.length - MAX_NAMED)} more</li>}
        </ul>
      </>
    ),
    done: 'The reservations were released.',
    deed: () => giveBack(row.role, row.agent_id, volumes === 0),
    isFinal: volumes > 0,
  }
}

const MAX_NAMED = 20
