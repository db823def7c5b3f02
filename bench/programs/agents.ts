// Many emulated agents in one process, sharing a socket to the master. Tasks take no time:
// TASK_RUNNING is sent immediately, and TASK_FINISHED after its acknowledgement, as a real agent
// would.

import { Actor } from '../../src/actors/actor.ts'
import { type Address, type Pid, pid } from '../../src/actors/pid.ts'
import { type Ref, serve } from '../../src/actors/protocol.ts'
import { systemRuntime } from '../../src/actors/system-runtime.ts'
import { uuidToBase64 } from '../../src/base/base64.ts'
import { createLogger } from '../../src/base/logger.ts'
import { VERSION } from '../../src/base/version.ts'
import { AGENT_CAPABILITIES, type AgentInfo } from '../../src/messages/agent.ts'
import { AgentMaster, MasterAgent, type RunTask } from '../../src/messages/agent-registration.ts'
import type { TaskState } from '../../src/messages/status.ts'
import { serveCommands } from '../program.ts'
import { IGNORED_MESSAGES } from '../ignored-messages.ts'

/** All agents' counts together. */
export interface AgentsCount {
  /** When they were taken, on this process' monotonic clock. */
  readonly atMs: number
  /** Tasks whose last update has been acknowledged. */
  readonly finished: number
  /** Messages with the master, in both directions, except registration and pings. */
  readonly messages: number
}

const REGISTER_RETRY_MS = 500
/** The framework of the tasks that outlive their master. */
const FRAMEWORK = { id: { value: 'survivor' }, user: 'root', name: 'survivor', roles: ['*'] }

let registered = 0
let reregistered = 0
let finished = 0
let messages = 0

class InstantAgent extends Actor {
  override readonly idPrefix = 'slave'
  #masterPid: Pid
  readonly #info: AgentInfo
  #master!: Ref<(typeof MasterAgent)['entries']>
  #id: { readonly value: string } | undefined
  /** Tasks whose TASK_RUNNING is not acknowledged yet. */
  readonly #running = new Set<string>()

  readonly serves = [
    serve(AgentMaster, {
      ...IGNORED_MESSAGES,
      registered: ({ agent_id }) => this.#registered(agent_id),
      reregistered: () => {
        reregistered++
      },
      ping: () => {
        if (this.#id) this.#master.tell('pong', { agent_id: this.#id })
      },
      run_task: run => this.#run(run),
      status_update_acknowledgement: ({ framework_id, task_id }) => {
        messages++
        if (this.#running.delete(task_id.value)) {
          this.#update(framework_id, task_id, 'TASK_FINISHED')
        } else {
          finished++
        }
      },
      kill_task: () => {},
      shutdown_framework: () => {},
    }),
  ]

  constructor(master: Address, info: AgentInfo) {
    super()
    this.#masterPid = pid('master', master)
    this.#info = info
  }

  protected override initialize(): void {
    this.#master = this.ref(MasterAgent, this.#masterPid)
    this.#register()
  }

  #register(): void {
    if (this.#id) return
    this.#master.tell('register_agent', {
      agent: this.#info,
      version: VERSION,
      agent_capabilities: AGENT_CAPABILITIES.map(type => ({ type })),
      checkpointed_resources: [],
    })
    this.delay(REGISTER_RETRY_MS, () => this.#register())
  }

  /** Reregisters with another master, with one running task. */
  moveTo(master: Address): void {
    this.#masterPid = pid('master', master)
    this.#master = this.ref(MasterAgent, this.#masterPid)
    const agent_id = this.#id!
    const task = {
      name: 'task',
      task_id: { value: `task of ${agent_id.value}` },
      framework_id: FRAMEWORK.id,
      agent_id,
      state: 'TASK_RUNNING' as const,
      resources: (this.#info.resources ?? []).map(resource => ({
        ...resource,
        allocation_info: { role: '*' },
      })),
    }
    this.#master.tell('reregister_agent', {
      agent: { ...this.#info, id: agent_id },
      version: VERSION,
      agent_capabilities: AGENT_CAPABILITIES.map(type => ({ type })),
      checkpointed_resources: [],
      tasks: [task],
      executor_infos: [],
      frameworks: [FRAMEWORK],
    })
  }

  #registered(id: { readonly value: string }): void {
    if (!this.#id) registered++
    this.#id = id
  }

  #run({ framework, task }: RunTask): void {
    messages++
    this.#running.add(task.task_id.value)
    this.#update(framework.id!, task.task_id, 'TASK_RUNNING')
  }

  #update(framework_id: { value: string }, task_id: { value: string }, state: TaskState): void {
    messages++
    const timestamp = this.clock.now() / 1_000
    const agent_id = { value: this.#id!.value }
    const uuid = uuidToBase64(this.random.uuid())
    this.#master.tell('status_update', {
      update: {
        framework_id,
        agent_id,
        status: { task_id, agent_id, state, source: 'SOURCE_EXECUTOR', timestamp, uuid },
        timestamp,
        uuid,
        latest_state: state,
      },
    })
  }
}

const agents: InstantAgent[] = []

const commands = serveCommands({
  /** Starts `count` agents with these resources each; resolves when all are registered. */
  async start(o: { master: Address; count: number; cpus: number; memMb: number }): Promise<void> {
    const runtime = await systemRuntime({
      log: createLogger({ level: 'warn', format: 'text', name: 'agents' }),
      listen: { ip: '127.0.0.1', port: 0 },
    })
    const scalar = (name: string, value: number) =>
      ({ name, type: 'SCALAR', scalar: { value } }) as const
    for (let i = 1; i <= o.count; i++) {
      const info = {
        hostname: `agent-${i}.example.org`,
        resources: [scalar('cpus', o.cpus), scalar('mem', o.memMb)],
      }
      const agent = new InstantAgent(o.master, info)
      agents.push(agent)
      runtime.spawn(agent)
    }
    while (registered < o.count) await new Promise(resolve => setTimeout(resolve, 10))
  },

  /** Moves all agents to a new master, with one task each. Resolves when all are reregistered. */
  async move({ master }: { master: Address }): Promise<void> {
    for (const agent of agents) agent.moveTo(master)
    while (reregistered < agents.length) await new Promise(resolve => setTimeout(resolve, 10))
  },

  count(): AgentsCount {
    return { atMs: performance.now(), finished, messages }
  },
})

export type AgentsProgram = typeof commands
