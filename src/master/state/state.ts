// The master's in-memory state. The modules for agents, frameworks, offers and tasks are functions
// over this state, and hold none of their own.

import type { Pid } from '../../actors/pid.ts'
import type { ReregisterPart } from '../../messages/agent-registration.ts'
import type { AgentInfo } from '../../messages/agent.ts'
import type { BoundedRing } from '../../base/bounded-ring.ts'
import { Changes } from './changes.ts'
import type { AgentRecord, FrameworkRecord, OfferRecord, TaskRecord } from './records.ts'

const MAX_FORMER_AGENTS = 10_000

export class MasterState {
  readonly frameworks = new Map<string, FrameworkRecord>()
  readonly completedFrameworks: BoundedRing<FrameworkRecord>
  /** Ids of removed frameworks, which cannot subscribe again; oldest first, and many more than in `completedFrameworks`. */
  readonly removedFrameworks = new Set<string>()
  /** Frameworks whose schedulers are actors. */
  readonly frameworksByPid = new Map<Pid, FrameworkRecord>()
  readonly agents = new Map<string, AgentRecord>()
  readonly agentsByPid = new Map<Pid, AgentRecord>()
  /** Agents that the registry has admitted, but that have not reregistered since this master was elected. */
  readonly recoveredAgents = new Map<string, AgentInfo>()
  /** Number of `recoveredAgents` when this master was elected; 0 once enough of them are back. */
  agentsExpected = 0
  /** Agents that this master has removed, the latest last. The registry keeps their ids only. */
  readonly formerAgents = new Map<string, AgentInfo>()
  readonly offers = new Map<string, OfferRecord>()
  /** Unresponsive agents that wait for the rate limit before they are marked unreachable. */
  readonly unresponsiveAgents = new Set<AgentRecord>()
  /** Inverse offers that wait for an answer. */
  readonly inverseOffers = new Map<
    string,
    { readonly frameworkId: string; readonly agentId: string }
  >()
  /** Whether the next round of inverse offers is scheduled already. */
  inverseOffersScheduled = false
  /** Host names of the agents that may be offered. Undefined: all. */
  whitelist: ReadonlySet<string> | undefined
  /** Ids of drained agents for which a registry write is in progress. */
  readonly finishingDrains = new Set<string>()
  /** Agents for which the registry is being written: new ones by pid, known ones by id. */
  readonly registering = new Set<string>()
  /** Agents whose registration waits for the registry, by pid, and whether their connection broke meanwhile. */
  readonly pendingConnections = new Map<Pid, { lost: boolean }>()
  /** Parts of unfinished reregistrations, by the agent's pid. */
  readonly reregistering = new Map<Pid, ReregisterPart[]>()
  /**
   * The token of the last registration response, by agent id. An agent that reregisters without
   * this token listed its tasks before it received the response, so the list may lack tasks
   * launched since.
   */
  readonly registrations = new Map<string, string>()
  nextRegistration = 0
  nextFramework = 0
  nextAgent = 0
  nextOffer = 0
  readonly changes = new Changes()
  /** Counts changes that `/state` shows, for its ETag. */
  version = 0

  constructor(completed: BoundedRing<FrameworkRecord>) {
    this.completedFrameworks = completed
  }

  /** The info of an agent, including a recovered or recently removed one. */
  agentInfo(id: string): AgentInfo | undefined {
    return this.agents.get(id)?.info ?? this.recoveredAgents.get(id) ?? this.formerAgents.get(id)
  }

  /** Called when an agent is removed. */
  rememberAgent(id: string, info: AgentInfo): void {
    this.formerAgents.delete(id)
    this.formerAgents.set(id, info)
    this.changes.agent(id)
    if (this.formerAgents.size <= MAX_FORMER_AGENTS) return
    for (const oldest of this.formerAgents.keys()) {
      this.formerAgents.delete(oldest)
      this.changes.agent(oldest)
      return
    }
  }

  tasksOf(agent: AgentRecord): TaskRecord[] {
    return [...agent.tasks.values()].flatMap(tasks => [...tasks.values()])
  }
}
