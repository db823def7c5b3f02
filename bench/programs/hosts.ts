// Many emulated agents in one process, whose tasks listen on real ports at their agent's address
// until they are killed. As on a real agent, each task has one update in flight.

import { Actor } from '../../src/actors/actor.ts'
import { type Address, pid } from '../../src/actors/pid.ts'
import { type Ref, serve } from '../../src/actors/protocol.ts'
import { systemRuntime } from '../../src/actors/system-runtime.ts'
import { uuidToBase64 } from '../../src/base/base64.ts'
import { messageOf } from '../../src/base/errors.ts'
import { createLogger } from '../../src/base/logger.ts'
import { VERSION } from '../../src/base/version.ts'
import { AGENT_CAPABILITIES, type AgentInfo } from '../../src/messages/agent.ts'
import {
  AgentMaster,
  type KillTask,
  MasterAgent,
  type RunTask,
} from '../../src/messages/agent-registration.ts'
import { shutdownDelayMs } from '../../src/messages/kill-delay.ts'
import type { Resource } from '../../src/messages/resource.ts'
import { isTerminal, type TaskStatus } from '../../src/messages/status.ts'
import type { TaskInfo } from '../../src/messages/task.ts'
import { listenAt } from '../http-responder.ts'
import { serveCommands } from '../program.ts'
import { IGNORED_MESSAGES } from '../ignored-messages.ts'

const REGISTER_RETRY_MS = 5_000
/** An update without an acknowledgement is repeated after this time. Its scheduler may have been disconnected. */
const UPDATE_RETRY_MS = 10_000
/** Below the ports that the kernel gives to outgoing connections. Each agent has an address of its own, so these are enough. */
const PORTS = { begin: 21_500, end: 21_999 }

type StatusFields = Pick<TaskStatus, 'state'> & Partial<TaskStatus>
type Update = StatusFields & { readonly uuid: string }

interface Hosted {
  readonly task: TaskInfo
  readonly frameworkId: { readonly value: string }
  /** Closes the port. */
  close: () => Promise<void>
  isKilled: boolean
  /** The first one is in flight, and the others wait for its acknowledgement. */
  readonly updates: Update[]
  sentAtMs: number
}

let registered = 0

class Host extends Actor {
  override readonly idPrefix = 'slave'
  readonly #masterAddress: Address
  readonly #info: AgentInfo
  readonly #tasks = new Map<string, Hosted>()
  #master!: Ref<(typeof MasterAgent)['entries']>
  #id: { readonly value: string } | undefined

  readonly serves = [
    serve(AgentMaster, {
      ...IGNORED_MESSAGES,
      registered: ({ agent_id }) => {
        if (!this.#id) registered++
        this.#id = agent_id
      },
      reregistered: () => {},
      ping: () => {
        if (this.#id) this.#master.tell('pong', { agent_id: this.#id })
      },
      run_task: run => this.#run(run),
      kill_task: kill => this.#kill(kill),
      status_update_acknowledgement: ({ task_id, uuid }) => this.#acknowledged(task_id.value, uuid),
      shutdown_framework: ({ framework_id }) => this.#endAll(framework_id.value),
    }),
  ]

  constructor(master: Address, info: AgentInfo) {
    super()
    this.#masterAddress = master
    this.#info = info
  }

  protected override initialize(): void {
    this.#master = this.ref(MasterAgent, pid('master', this.#masterAddress))
    this.#register()
    this.#retryUpdates()
  }

  #retryUpdates(): void {
    const beforeMs = this.clock.now() - UPDATE_RETRY_MS
    for (const hosted of this.#tasks.values())
      if (hosted.updates.length > 0 && hosted.sentAtMs < beforeMs) this.#send(hosted)
    this.delay(UPDATE_RETRY_MS, () => this.#retryUpdates())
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

  async #run({ framework, task }: RunTask): Promise<void> {
    const frameworkId = framework.id!
    const hosted: Hosted = {
      task,
      frameworkId,
      close: async () => {},
      isKilled: false,
      updates: [],
      sentAtMs: 0,
    }
    this.#tasks.set(task.task_id.value, hosted)
    this.#update(hosted, { state: 'TASK_STARTING' })
    this.#update(hosted, { state: 'TASK_RUNNING' })
    try {
      const close = await this.resume(listenAt(this.#info.hostname, portOf(task)))
      hosted.close = close
      if (hosted.isKilled) return await this.resume(close())
      // A real agent sends this after the first check.
      if (task.health_check)
        this.#update(hosted, {
          state: 'TASK_RUNNING',
          healthy: true,
          reason: 'REASON_TASK_HEALTH_CHECK_STATUS_UPDATED',
        })
    } catch (error) {
      this.#update(hosted, { state: 'TASK_FAILED', message: messageOf(error) })
    }
  }

  #kill({ task_id, kill_policy }: KillTask): void {
    const hosted = this.#tasks.get(task_id.value)
    if (!hosted || hosted.isKilled) return
    hosted.isKilled = true
    this.#update(hosted, { state: 'TASK_KILLING' })
    this.delay(shutdownDelayMs(kill_policy, hosted.task.kill_policy), async () => {
      await this.resume(hosted.close())
      this.#update(hosted, { state: 'TASK_KILLED' })
    })
  }

  #endAll(framework: string): void {
    for (const [id, hosted] of this.#tasks) {
      if (hosted.frameworkId.value !== framework) continue
      hosted.isKilled = true
      void hosted.close()
      this.#tasks.delete(id)
    }
  }

  #update(hosted: Hosted, fields: StatusFields): void {
    const update = { ...fields, uuid: uuidToBase64(this.random.uuid()) }
    if (hosted.updates.push(update) === 1) this.#send(hosted)
  }

  #acknowledged(id: string, uuid: string): void {
    const hosted = this.#tasks.get(id)
    // A repeated update is acknowledged twice.
    if (hosted?.updates[0]?.uuid !== uuid) return
    const { state } = hosted.updates.shift()!
    if (isTerminal(state)) this.#tasks.delete(id)
    else if (hosted.updates.length > 0) this.#send(hosted)
  }

  #send(hosted: Hosted): void {
    hosted.sentAtMs = this.clock.now()
    const { frameworkId, updates } = hosted
    const { task_id } = hosted.task
    const agent_id = this.#id!
    const timestamp = this.clock.wall() / 1_000
    const update = updates[0]!
    const ip_addresses = [{ protocol: 'IPv4' as const, ip_address: this.#info.hostname }]
    const container_status = { network_infos: [{ ip_addresses }] }
    const common = { task_id, agent_id, source: 'SOURCE_EXECUTOR', timestamp } as const
    this.#master.tell('status_update', {
      update: {
        framework_id: frameworkId,
        agent_id,
        status: { ...common, container_status, ...update },
        timestamp,
        uuid: update.uuid,
        latest_state: updates.at(-1)!.state,
      },
    })
  }
}

function portOf({ resources = [] }: TaskInfo): number {
  const range = resources.find(({ name }) => name === 'ports')?.ranges?.range?.[0]
  if (!range) throw new Error('the task has no port')
  return range.begin
}

const commands = serveCommands({
  /** Starts agents with these addresses and resources each; resolves when all are registered. */
  async start(o: {
    master: Address
    ips: readonly string[]
    cpus: number
    memMb: number
  }): Promise<void> {
    const runtime = await systemRuntime({
      log: createLogger({ level: 'warn', format: 'text', name: 'hosts' }),
      listen: { ip: '127.0.0.1', port: 0 },
    })
    const scalar = (name: string, value: number) =>
      ({ name, type: 'SCALAR', scalar: { value } }) as const
    const ports: Resource = { name: 'ports', type: 'RANGES', ranges: { range: [PORTS] } }
    for (const hostname of o.ips) {
      const resources = [scalar('cpus', o.cpus), scalar('mem', o.memMb), ports]
      runtime.spawn(new Host(o.master, { hostname, resources }))
    }
    while (registered < o.ips.length) await new Promise(resolve => setTimeout(resolve, 10))
  },
})

export type HostsProgram = typeof commands
