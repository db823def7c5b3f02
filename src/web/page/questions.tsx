// Confirmation dialogs for the actions of operators. Each says what will happen, and to how many tasks.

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
        <strong>{name || id}</strong> of framework <strong>{framework}</strong> on {host} gets
        SIGTERM, and SIGKILL if it has not ended in time.
      </p>
      <p>
        The framework is told that an operator killed it, and may start another one in its place.
      </p>
    </>
  ),
  grace: { label: 'Seconds between SIGTERM and SIGKILL', usual: 'as the task says' },
  done: 'The agent was told. The state of the task shows when it has ended.',
  deed: seconds => killTask(frameworkId, id, seconds),
})

export interface FrameworkMeant {
  readonly id: string
  readonly name: string
  /** How many of its tasks have not ended. */
  readonly tasks: number
}

export const tearingDown = ({ id, name, tasks }: FrameworkMeant): Question => ({
  title: 'End the framework?',
  verb: tasks === 0 ? 'End the framework' : `End it, and kill ${plural(tasks, 'task')}`,
  says: (
    <>
      <p>
        <strong>{name}</strong> ends for good.{' '}
        {tasks === 0
          ? 'It has no tasks.'
          : tasks === 1
            ? 'Its task is killed.'
            : `All ${plural(tasks, 'task')} of it are killed.`}{' '}
        Its scheduler is disconnected, and cannot come back under this id. What is reserved for its
        roles stays reserved.
      </p>
      <p>This cannot be taken back.</p>
    </>
  ),
  done: 'The framework has ended.',
  deed: () => tearDown(id),
  isFinal: true,
})

export interface AgentMeant {
  readonly id: string
  readonly host: string
  /** How many tasks have not ended there. */
  readonly tasks: number
  /** Whether the master has no connection to the agent at present. */
  readonly isAway: boolean
}

/** `no task`, `1 task`, `12 tasks`. */
const count = (tasks: number): string => (tasks === 0 ? 'no task' : plural(tasks, 'task'))

export const draining = ({ id, host, tasks, isAway }: AgentMeant): Question => ({
  title: 'Drain the agent?',
  verb: tasks === 0 ? 'Drain the agent' : `Drain it, and kill ${count(tasks)}`,
  says: (
    <>
      <p>
        <strong>{host}</strong> runs {count(tasks)}.{' '}
        {tasks > 0 && (tasks === 1 ? 'It is killed. ' : 'All of them are killed. ')}
        Nothing is launched there until you reactivate the agent. Reservations and volumes stay.
      </p>
      {isAway && <p>The agent is away now: this happens when it is back.</p>}
    </>
  ),
  grace: { label: 'Most seconds that a task may take to end', usual: 'as each task says' },
  done: 'The agent is being drained. Its page shows what is left.',
  deed: seconds => drain(id, seconds),
})

export const deactivating = ({ id, host, tasks }: AgentMeant): Question => ({
  title: 'Deactivate the agent?',
  verb: 'Deactivate the agent',
  says: (
    <p>
      <strong>{host}</strong> is offered to no framework until you reactivate it. No task ends
      {tasks > 0 && `: ${count(tasks)} there ${tasks === 1 ? 'goes' : 'go'} on`}.
    </p>
  ),
  done: 'The agent is offered to nobody.',
  deed: () => deactivate(id),
})

export const reactivating = ({ id, host }: AgentMeant): Question => ({
  title: 'Reactivate the agent?',
  verb: 'Reactivate the agent',
  says: (
    <p>
      <strong>{host}</strong> is offered to frameworks again, which may launch tasks there at once.
    </p>
  ),
  done: 'The agent is offered again.',
  deed: () => reactivate(id),
})

export const markingGone = ({ id, host, tasks, isAway }: AgentMeant): Question => ({
  title: 'Mark the agent gone for ever?',
  verb: tasks === 0 ? 'Mark it gone' : `Mark it gone, and give up ${count(tasks)}`,
  says: (
    <>
      <p>
        <strong>{host}</strong> never comes back under this id, and its reservations and volumes are
        no longer offered. Their data is not deleted.{' '}
        {tasks === 0
          ? isAway
            ? 'The master knows of no task there.'
            : 'It runs no task.'
          : `Frameworks are told that ${count(tasks)} ${tasks === 1 ? 'is' : 'are'} gone.`}{' '}
        The process of the agent ends{isAway && ' if it connects again'}, and with it whatever runs
        there.
      </p>
      <p>This cannot be taken back. Do it if the machine is lost.</p>
    </>
  ),
  done: 'The agent is gone.',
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
    title: 'Give it back?',
    verb: `Give back ${plural(these.length, 'reservation')}${deletes}`,
    says: (
      <>
        <p>
          What <strong>{row.role}</strong> has on <strong>{addressText(row)}</strong> is offered to
          everybody again:
        </p>
        <ul class="plain">
          {these.slice(0, MAX_NAMED).map(one => (
            <li key={`${one.role} ${one.volume} ${one.principal}`}>
              {one.volume !== undefined && `volume ${one.volume}, with all its data: `}
              {amountsText(one.amounts ?? {})}
              {one.role !== row.role && ` (${one.role})`}
              {one.in_use && ' – in use, and kept as long as tasks use it'}
            </li>
          ))}
          {these.length > MAX_NAMED && <li>and {formatNumber(these.length - MAX_NAMED)} more</li>}
        </ul>
      </>
    ),
    done: 'It is given back.',
    deed: () => giveBack(row.role, row.agent_id, volumes === 0),
    isFinal: volumes > 0,
  }
}

const MAX_NAMED = 20
