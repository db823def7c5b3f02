// The page of one task: its details, failure reason, output, resource usage and timeline.

import { addressText } from '../../lists/address.ts'
import type { TaskDetails } from '../../messages/task-details.ts'
import { ActButton } from './act-button.tsx'
import { saidIn } from './ending.ts'
import { formatCpus, formatMegabytes } from './format.ts'
import { Fact } from './header.tsx'
import { Id } from './id.tsx'
import { fullest, KeptOutput, useKept } from './kept-output.tsx'
import { Output } from './output.tsx'
import { killing, type TaskMeant } from './questions.tsx'
import {
  agentHref,
  defaultSandbox,
  frameworkHref,
  type Route,
  taskHref,
  terminalHref,
} from './routes.ts'
import { amounts, type Task } from './state.ts'
import { type FileEntry, SandboxFiles } from './sandbox-files.tsx'
import { StateBadge } from './state-badge.tsx'
import { Command } from './task-command.tsx'
import { isTerminal, toneOf } from './task-state.ts'
import { Health } from './task-table.tsx'
import { Timeline } from './timeline-list.tsx'
import { sandboxPath } from './timeline.ts'
import { Usage } from './usage-chart.tsx'
import { useAnswer } from './use-answer.ts'
import type { World } from './world.ts'

type TaskRoute = Extract<Route, { page: 'task' }>

/** The response of `GET /task`. */
export type TaskAnswer = TaskDetails & { readonly task: Task }

export interface TaskPageProps {
  readonly route: TaskRoute
  readonly world: World
}

export function TaskPage({ route, world }: TaskPageProps) {
  const { frameworkId, taskId } = route
  const query = new URLSearchParams({ framework: frameworkId, task: taskId })
  const { value, problem } = useAnswer<TaskAnswer>(`task?${query}`)
  if (problem?.status === 404) {
    return (
      <p class="empty">
        Task {taskId} of framework {frameworkId} was not found. <a href="#/">All tasks</a>
      </p>
    )
  }
  if (!value) return <p class="empty">{problem?.text ?? 'Loading…'}</p>
  return <TaskView answer={value} route={route} world={world} />
}

export function TaskView(props: {
  readonly answer: TaskAnswer
  readonly route: TaskRoute
  readonly world: World
}) {
  const { answer, route, world } = props
  const { task, command, no_command: missing, deadlines } = answer
  const isOver = isTerminal(task.state)
  const life = <Timeline task={task} deadlines={deadlines} />
  return (
    <>
      <nav class="crumbs" aria-label="Breadcrumb">
        <a href="#/">Tasks</a>
        <a href={frameworkHref(task.framework_id)}>{answer.framework}</a>
      </nav>
      <div class="title">
        <h1>
          {task.name || task.id} <StateBadge state={task.state} />
        </h1>
        {!isOver && (
          <span class="actions">
            {task.state === 'TASK_RUNNING' && (
              <a class="button" href={terminalHref(task.framework_id, task.id)} target="_blank">
                Open a terminal
              </a>
            )}
            <ActButton world={world} title="Kill the task" ask={() => killing(meant(answer))} />
          </span>
        )}
      </div>
      {/* For a failed task the reason comes first: its last status message, then its output. */}
      {toneOf(task.state) === 'bad' && <Failure task={task} />}
      {!isOver && <TaskFacts answer={answer} />}
      {!isOver && life}
      {!isOver && <Usage frameworkId={task.framework_id} taskId={task.id} />}
      <Sandbox task={task} route={route} world={world} />
      {isOver && life}
      {isOver && <Usage frameworkId={task.framework_id} taskId={task.id} />}
      <Command command={command} missing={missing} />
      {isOver && <TaskFacts answer={answer} />}
    </>
  )
}

const meant = ({ task, framework, ...host }: TaskAnswer): TaskMeant => ({
  id: task.id,
  name: task.name,
  frameworkId: task.framework_id,
  framework,
  host: addressText(host) || task.slave_id,
})

function Failure({ task }: { readonly task: Task }) {
  const last = task.statuses?.at(-1)
  if (!last?.message) return null
  return (
    <p class="attention failure">
      <span class="mark" aria-hidden="true">
        ✕
      </span>{' '}
      {saidIn(last.message).sentence}
    </p>
  )
}

function TaskFacts({ answer }: { readonly answer: TaskAnswer }) {
  const { task, framework, hostname, port } = answer
  const { cpus, mem, disk } = amounts(task.resources)
  const container = task.statuses?.findLast(status => status.container_status)
  const containerId = container?.container_status?.container_id?.value
  const healthy = task.statuses?.at(-1)?.healthy
  const { limits = {} } = task
  return (
    <dl class="facts boxed">
      <Fact name="ID">
        <Id id={task.id} what="task id" />
      </Fact>
      <Fact name="Framework">
        <a href={frameworkHref(task.framework_id)}>{framework}</a>
      </Fact>
      <Fact name="Host">
        <a href={agentHref(task.slave_id)} title={task.slave_id}>
          {addressText({ hostname, port }) || 'Agent offline'}
        </a>
      </Fact>
      <Fact name="Role">{task.role || '–'}</Fact>
      {task.user && <Fact name="User">{task.user}</Fact>}
      <Fact name="CPUs">
        {formatCpus(cpus)}
        {limits.cpus !== undefined && `, limit ${limitText(limits.cpus, formatCpus)}`}
      </Fact>
      <Fact name="Memory">
        {formatMegabytes(mem)}
        {limits.mem !== undefined && `, limit ${limitText(limits.mem, formatMegabytes)}`}
      </Fact>
      {disk > 0 && <Fact name="Disk">{formatMegabytes(disk)}</Fact>}
      {task.resources.ports && <Fact name="Ports">{task.resources.ports}</Fact>}
      {healthy !== undefined && (
        <Fact name="Health">
          <Health healthy={healthy} />
        </Fact>
      )}
      {task.executor_id && (
        <Fact name="Executor">
          <Id id={task.executor_id} what="executor id" />
        </Fact>
      )}
      {containerId && (
        <Fact name="Container">
          <Id id={containerId} what="container id" />
        </Fact>
      )}
      {(task.labels ?? []).map(label => (
        <Fact key={label.key} name={label.key}>
          {label.value ?? ''}
        </Fact>
      ))}
    </dl>
  )
}

/** JSON has no number for "no limit". */
const limitText = (limit: number | string, format: (value: number) => string): string =>
  typeof limit === 'number' ? format(limit) : 'none'

interface SandboxProps {
  readonly task: Task
  readonly route: TaskRoute
  readonly world: World
}

function Sandbox({ task, route, world }: SandboxProps) {
  const { sandbox } = route
  const isAsked = sandbox !== defaultSandbox
  const last = useLastWritten(task, !isAsked)
  const shown = isAsked
    ? sandbox
    : last === undefined
      ? undefined
      : { view: 'read' as const, path: last }
  const row = { id: task.id, frameworkId: task.framework_id, agentId: task.slave_id }
  const kept = useKept(task)
  if (kept) {
    const { path } = sandbox
    const file = isAsked && (path === 'stdout' || path === 'stderr') ? path : fullest(kept)
    return (
      <section class="sandbox over" aria-label="Output">
        <Tabs task={task} view="read" path={file} />
        <KeptOutput kept={kept} file={file} />
      </section>
    )
  }
  return (
    <section class={isTerminal(task.state) ? 'sandbox over' : 'sandbox'} aria-label="Output">
      <Tabs task={task} view={shown?.view ?? 'read'} path={shown?.path ?? ''} />
      {!shown ? (
        <p class="empty">Loading…</p>
      ) : shown.view === 'read' ? (
        <Output
          key={`${row.agentId}${shown.path}`}
          world={world}
          agentId={row.agentId}
          path={sandboxPath(task, shown.path)}
        />
      ) : (
        <SandboxFiles
          key={`${row.agentId}${shown.path}`}
          row={row}
          path={shown.path}
          virtualPath={sandboxPath(task, shown.path)}
        />
      )}
    </section>
  )
}

const onceMs = 3_600_000

/**
 * The file that most likely explains a failure: `stderr`, unless it is empty. Undefined until the
 * agent has listed the sandbox.
 */
function useLastWritten(task: Task, isWanted: boolean): string | undefined {
  const isFailed = toneOf(task.state) === 'bad'
  const query = new URLSearchParams({ agent_id: task.slave_id, path: sandboxPath(task, '') })
  const path = isWanted && isFailed ? `files/browse?${query}` : undefined
  const { value, problem } = useAnswer<readonly FileEntry[]>(path, onceMs)
  if (!isFailed || problem) return 'stdout'
  if (!value) return undefined
  const errors = value.find(entry => entry.path.endsWith('/stderr'))
  return errors && errors.size > 0 ? 'stderr' : 'stdout'
}

function Tabs(props: { readonly task: Task; readonly view: string; readonly path: string }) {
  const { task, view, path } = props
  const other = view === 'read' && path !== 'stdout' && path !== 'stderr' && path !== ''
  const read = (file: string) => taskHref(task.framework_id, task.id, { view: 'read', path: file })
  return (
    <nav class="tabs" aria-label="Files of the task">
      {['stdout', 'stderr'].map(file => (
        <Tab key={file} href={read(file)} title={file} current={view === 'read' && path === file} />
      ))}
      {other && <Tab href={read(path)} title={path} current />}
      <Tab
        href={taskHref(task.framework_id, task.id, { view: 'browse', path: '' })}
        title="All files"
        current={view === 'browse'}
      />
    </nav>
  )
}

function Tab(props: { readonly href: string; readonly title: string; readonly current: boolean }) {
  return (
    <a href={props.href} aria-current={props.current ? 'page' : undefined}>
      {props.title}
    </a>
  )
}
