// History of ended tasks, including those from before this master's election.

import type { Context } from '../../actors/actor.ts'
import { Files } from '../../messages/files.ts'
import { AgentHistory } from '../../messages/history.ts'
import type { Pid } from '../../actors/pid.ts'
import type { Task } from '../../messages/task.ts'
import type { MasterContext } from '../state/context.ts'
import type { FrameworkRecord } from '../state/records.ts'
import { CompletedTaskFetcher } from './completed-task-fetcher.ts'
import { mergeCompleted } from './completed.ts'
import { endedAbnormally } from './terminated-tasks.ts'
import { type Journal, noJournal } from './journal.ts'
import { OutputCollector } from './output-collector.ts'

/** Number of records restored in one step. Between steps the master handles other messages. */
const STEP = 5

export class History {
  readonly outputs: OutputCollector
  readonly #m: MasterContext
  readonly #actor: Context
  readonly #journal: Journal
  readonly #agents: CompletedTaskFetcher

  /** `actor`: the context of the master's actor. */
  constructor(m: MasterContext, actor: Context, journal = noJournal) {
    this.#m = m
    this.#actor = actor
    this.#journal = journal
    const filesOf = (of: Pid) => actor.ref(Files, of)
    this.outputs = new OutputCollector(m, { maxBytes: m.config.keptTailsBytes, journal, filesOf })
    actor.metrics.gauge(
      'master/kept_tails_bytes',
      () => this.outputs.store.bytes,
      'Size of the retained output of failed tasks.',
    )
    actor.metrics.gauge('master/kept_tails_missed', () => this.outputs.missed, {
      help: 'Failed tasks whose output was not retained because too many failed concurrently.',
      counts: true,
    })
    const agent = (of: Pid) => actor.ref(AgentHistory, of)
    this.#agents = new CompletedTaskFetcher(m, agent, (framework, task) => {
      if (endedAbnormally(task)) this.outputs.failed(framework, task, true)
    })
  }

  /** Called when an agent reports that a task has ended. */
  ended(framework: FrameworkRecord, task: Task): void {
    if (endedAbnormally(task)) this.outputs.failed(framework, task)
  }

  /** Called when an agent reregisters that is not in this master's state. */
  returned(agentId: string): void {
    this.#agents.returned(agentId)
  }

  /** Called when this master is elected. Restores failed tasks from the journal, even though their agents may be gone. */
  async start(): Promise<void> {
    this.#restore(await this.#actor.resume(this.#journal.read()))
  }

  #restore(records: readonly Uint8Array[]): void {
    for (const record of records.slice(0, STEP)) {
      const output = this.outputs.store.restore(record)
      if (!output) continue
      const { framework, task, hostname, port } = output
      mergeCompleted(this.#m, { frameworks: [framework], tasks: [task] })
      const agentId = task.agent_id.value
      if (hostname === undefined || this.#m.state.agentInfo(agentId)) continue
      const info = { hostname, id: { value: agentId }, ...(port !== undefined && { port }) }
      this.#m.state.rememberAgent(agentId, info)
    }
    const rest = records.slice(STEP)
    if (rest.length > 0) this.#m.delay(0, () => this.#restore(rest))
  }
}
