// The contents of the confirmation dialogs for operator actions. Each states the effect and the
// number of affected tasks.

import { addressText } from '../../../lists/address.ts'
import type { Holding } from '../../../messages/holding.ts'
import {
  deactivate,
  drain,
  releaseReservations,
  killTask,
  markGone,
  reactivate,
  tearDown,
} from '../data/actions.ts'
import type { Confirmation } from '../components/confirm-dialog.tsx'
import { amountsText, formatNumber, plural } from '../data/format.ts'

export interface TaskTarget {
  readonly id: string
  readonly name: string
  readonly frameworkId: string
  readonly framework: string
  readonly host: string
}

export const confirmKill = ({
  id,
  name,
  frameworkId,
  framework,
  host,
}: TaskTarget): Confirmation => ({
  title: 'Kill the task?',
  confirmLabel: 'Kill 1 task',
  description: (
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
  grace: { label: 'Seconds between SIGTERM and SIGKILL', placeholder: 'the task’s grace period' },
  successText: 'The kill request was sent to the agent. The task’s state changes when it exits.',
  toRequest: seconds => killTask(frameworkId, id, seconds),
})

export interface FrameworkTarget {
  readonly id: string
  readonly name: string
  /** Number of non-terminal tasks. */
  readonly tasks: number
}

export const confirmTeardown = ({ id, name, tasks }: FrameworkTarget): Confirmation => ({
  title: 'Tear down the framework?',
  confirmLabel:
    tasks === 0 ? 'Tear down the framework' : `Tear down and kill ${plural(tasks, 'task')}`,
  description: (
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
  successText: 'The framework was torn down.',
  toRequest: () => tearDown(id),
  isFinal: true,
})

export interface AgentTarget {
  readonly id: string
  readonly host: string
  /** Number of non-terminal tasks. */
  readonly tasks: number
  /** Whether the master has no connection to the agent at present. */
  readonly isDisconnected: boolean
}

/** `no task`, `1 task`, `12 tasks`. */
const count = (tasks: number): string => (tasks === 0 ? 'no task' : plural(tasks, 'task'))

export const confirmDrain = ({ id, host, tasks, isDisconnected }: AgentTarget): Confirmation => ({
  title: 'Drain the agent?',
  confirmLabel: tasks === 0 ? 'Drain the agent' : `Drain and kill ${count(tasks)}`,
  description: (
    <>
      <p>
        <strong>{host}</strong> runs {count(tasks)}.{' '}
        {tasks > 0 && (tasks === 1 ? 'It is killed. ' : 'All of them are killed. ')}
        No tasks are launched on the agent until you reactivate it. Reservations and volumes remain.
      </p>
      {isDisconnected && <p>The agent is disconnected: the drain starts when it reconnects.</p>}
    </>
  ),
  grace: { label: 'Maximum grace period in seconds', placeholder: 'each task’s grace period' },
  successText: 'The agent is draining. Its page shows the remaining tasks.',
  toRequest: seconds => drain(id, seconds),
})

export const confirmDeactivate = ({ id, host, tasks }: AgentTarget): Confirmation => ({
  title: 'Deactivate the agent?',
  confirmLabel: 'Deactivate the agent',
  description: (
    <p>
      <strong>{host}</strong> is not offered to frameworks until you reactivate it. No tasks are
      killed
      {tasks > 0 && `: ${count(tasks)} ${tasks === 1 ? 'keeps' : 'keep'} running`}.
    </p>
  ),
  successText: 'The agent was deactivated.',
  toRequest: () => deactivate(id),
})

export const confirmReactivate = ({ id, host }: AgentTarget): Confirmation => ({
  title: 'Reactivate the agent?',
  confirmLabel: 'Reactivate the agent',
  description: (
    <p>
      <strong>{host}</strong> is offered to frameworks again, which may launch tasks on it
      immediately.
    </p>
  ),
  successText: 'The agent was reactivated.',
  toRequest: () => reactivate(id),
})

export const confirmMarkGone = ({
  id,
  host,
  tasks,
  isDisconnected,
}: AgentTarget): Confirmation => ({
  title: 'Mark the agent as permanently gone?',
  confirmLabel: tasks === 0 ? 'Mark gone' : `Mark gone and abandon ${count(tasks)}`,
  description: (
    <>
      <p>
        <strong>{host}</strong> can never register with this ID again, and its reservations and
        volumes are no longer offered. Their data is not deleted.{' '}
        {tasks === 0
          ? isDisconnected
            ? 'It has no known tasks.'
            : 'It runs no tasks.'
          : `Frameworks are notified that ${count(tasks)} ${tasks === 1 ? 'is' : 'are'} gone.`}{' '}
        The agent shuts down{isDisconnected && ' if it reconnects'}, and terminates all its tasks.
      </p>
      <p>This cannot be undone. Use it when the host is permanently lost.</p>
    </>
  ),
  successText: 'The agent was marked gone.',
  toRequest: () => markGone(id),
  isFinal: true,
})

const isWithin = (role: string, top: string) => role === top || role.startsWith(`${top}/`)

/** The master releases all dynamic reservations of the role and its subroles on the agent, so the dialog lists all of them. */
export function confirmRelease(row: Holding, all: readonly Holding[]): Confirmation {
  const released = all.filter(
    one => one.agent_id === row.agent_id && !one.static && isWithin(one.role, row.role),
  )
  const volumes = released.filter(({ volume }) => volume !== undefined).length
  const deletes = volumes > 0 ? `, and delete ${plural(volumes, 'volume')}` : ''
  return {
    title: 'Release the reservations?',
    confirmLabel: `Release ${plural(released.length, 'reservation')}${deletes}`,
    description: (
      <>
        <p>
          These resources of <strong>{row.role}</strong> on <strong>{addressText(row)}</strong>{' '}
          become available to all roles:
        </p>
        <ul class="plain">
          {released.slice(0, MAX_LISTED).map(one => (
            <li key={`${one.role} ${one.volume} ${one.principal}`}>
              {one.volume !== undefined && `volume ${one.volume}, with all its data: `}
              {amountsText(one.amounts ?? {})}
              {one.role !== row.role && ` (${one.role})`}
              {one.in_use && ' – in use, and not released while tasks use it'}
            </li>
          ))}
          {released.length > MAX_LISTED && (
            <li>and {formatNumber(released.length - MAX_LISTED)} more</li>
          )}
        </ul>
      </>
    ),
    successText: 'The reservations were released.',
    toRequest: () => releaseReservations(row.role, row.agent_id, volumes === 0),
    isFinal: volumes > 0,
  }
}

const MAX_LISTED = 20
