// Many emulated agents with long-running tasks. They reregister with a new master, serve operators'
// requests, and send health updates, so that the master's state keeps changing.

import { Actor } from '../../src/actors/actor.ts'
import { type Address, pid } from '../../src/actors/pid.ts'
import { type Ref, type Served, serve } from '../../src/actors/protocol.ts'
import { systemRuntime } from '../../src/actors/system-runtime.ts'
import { uuidToBase64 } from '../../src/base/base64.ts'
import { createLogger } from '../../src/base/logger.ts'
import { VERSION } from '../../src/base/version.ts'
import { AGENT_CAPABILITIES } from '../../src/messages/agent.ts'
import { AgentMaster, MasterAgent } from '../../src/messages/agent-registration.ts'
import { type FileInfo, Files } from '../../src/messages/files.ts'
import { AgentTasks } from '../../src/messages/task-details.ts'
import { AgentUsage } from '../../src/messages/usage.ts'
import { serveCommands } from '../program.ts'
import { type AgentSnapshot, agentSnapshot } from '../agent-snapshot.ts'

/** The master is slow on a busy machine, and a second request would be in its way. */
const REGISTER_RETRY_MS = 60_000
const MB = 2 ** 20

let registered = 0

class EmulatedAgent extends Actor {
  override readonly idPrefix = 'slave'
  readonly #state: AgentSnapshot
  readonly #masterAddress: Address
  #master!: Ref<(typeof MasterAgent)['entries']>
  #isRegistered = false

  override readonly serves: readonly Served[] = [
    serve(AgentMaster, {
      registered: () => {},
      reregistered: () => {
        if (!this.#isRegistered) registered++
        this.#isRegistered = true
      },
      ping: () => this.#master.tell('pong', { agent_id: this.#state.agent.id! }),
      run_task: () => {},
      run_task_group: () => {},
      kill_task: () => {},
      status_update_acknowledgement: () => {},
      shutdown_framework: () => {},
      shutdown_executor: () => {},
      framework_message: () => {},
      shutdown: ({ message }) => {
        throw new Error(`the master shut the agent down: ${message}`)
      },
      update_framework: () => {},
      drain: () => {},
      apply_operation: () => {},
      operation_status_acknowledgement: () => {},
    }),
    serve(AgentUsage, {
      now: () => ({
        tasks: this.#state.tasks.map(({ framework_id, task_id }) => ({
          framework_id,
          task_id,
          time: this.clock.now() / 1_000,
          cpus_used: 0.05,
          cpu_seconds: 12,
          cpus_requested: 0.1,
          mem_used: 20 * MB,
          mem_requested: 32 * MB,
          mem_limit: 32 * MB,
        })),
      }),
      history: () => ({ samples: [] }),
    }),
    serve(AgentTasks, {
      command: () => ({
        command: { value: 'sleep 1000', shell: true, arguments: [], environment: [], uris: [] },
      }),
    }),
  ]

  constructor(master: Address, state: AgentSnapshot) {
    super()
    this.#masterAddress = master
    this.#state = state
  }

  protected override initialize(): void {
    this.#master = this.ref(MasterAgent, pid('master', this.#masterAddress))
    this.#register()
  }

  #register(): void {
    if (this.#isRegistered) return
    this.#master.tell('reregister_agent', {
      ...this.#state,
      version: VERSION,
      agent_capabilities: AGENT_CAPABILITIES.map(type => ({ type })),
      executor_infos: [],
    })
    this.delay(REGISTER_RETRY_MS, () => this.#register())
  }

  /** A health check of the first task had another result. */
  reportHealth(healthy: boolean): void {
    const { framework_id, task_id, agent_id } = this.#state.tasks[0]!
    const timestamp = this.clock.now() / 1_000
    const uuid = uuidToBase64(this.random.uuid())
    const state = 'TASK_RUNNING' as const
    const status = { task_id, agent_id, state, healthy, timestamp, uuid }
    const update = { framework_id, agent_id, status, timestamp, uuid, latest_state: state }
    this.#master.tell('status_update', { update })
  }
}

/** The sandboxes of all agents look alike: two files. */
class Sandboxes extends Actor {
  override readonly idPrefix = 'files'
  override readonly serves: readonly Served[] = [
    serve(Files, {
      browse: ({ path }) => ({ ok: true, files: ['stderr', 'stdout'].map(at => fileAt(path, at)) }),
      read: () => ({ ok: true, offset: 0, data: '', total: 0 }),
    }),
  ]
}

const fileAt = (path: string, name: string): FileInfo => ({
  path: `${path.replace(/\/$/, '')}/${name}`,
  size: 0,
  nlink: 1,
  mtime: 0,
  mode: '-rw-r--r--',
  uid: 'root',
  gid: 'root',
})

const agents: EmulatedAgent[] = []
let updateTimer: NodeJS.Timeout | undefined

const commands = serveCommands({
  /** Starts `count` agents that run `tasks` each, and reregister immediately. */
  async start(o: { master: Address; count: number; tasks: number }): Promise<void> {
    const runtime = await systemRuntime({
      log: createLogger({ level: 'warn', format: 'text', name: 'agents' }),
      listen: { ip: '127.0.0.1', port: 0 },
    })
    runtime.spawn(new Sandboxes(), 'files')
    for (let i = 0; i < o.count; i++) {
      const agent = new EmulatedAgent(o.master, agentSnapshot(i, o.tasks))
      agents.push(agent)
      runtime.spawn(agent)
    }
  },

  /** Number of reregistered agents. */
  registered: () => registered,

  /** Sends this many health updates per second. 0: none. */
  sendUpdates({ perSecond }: { perSecond: number }): void {
    clearInterval(updateTimer)
    if (perSecond === 0) return
    let sent = 0
    updateTimer = setInterval(() => {
      const agent = agents[sent % agents.length]!
      agent.reportHealth(Math.floor(sent++ / agents.length) % 2 === 0)
    }, 1_000 / perSecond)
  },
})

export type LoadedAgentsProgram = typeof commands
