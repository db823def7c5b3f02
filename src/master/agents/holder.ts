// Protects an agent id against duplicates, such as a copied work directory or a cloned host.
// Addresses do not identify an agent: they change, and two hosts may advertise the same one. So
// before an id moves to a new address, the master pings the old address. If the process there is
// alive, it keeps the id.

import type { MasterContext } from '../books/context.ts'
import type { AgentRecord } from '../books/state.ts'

/** Timeout after which a process that has not answered counts as dead. */
const ANSWER_LIMIT_MS = 10_000
/** The pause before the second ping. An agent that is shutting down may still answer the first ping. */
const RETRY_MS = 2_000

/**
 * Checks whether an agent's process is alive, and calls `onResult` once. Calls during a check are
 * dropped: the claiming agent retries.
 */
export function askHolder(
  m: MasterContext,
  agent: AgentRecord,
  answered: (lives: boolean) => unknown,
): void {
  if (agent.holder) return
  // Another host has taken over the address (`replaceAgent`), so there is nothing to ping.
  if (m.state.agentsByPid.get(agent.pid) !== agent) return void m.delay(0, () => answered(false))
  let questions = 0
  const ask = (): void => {
    questions++
    m.link(agent.pid)
    m.tellAgent(agent, 'ping', { connected: true })
  }
  const settle = (lives: boolean): void => {
    if (lives && questions === 1) {
      again = m.delay(RETRY_MS, ask)
      return
    }
    limit.cancel()
    again?.cancel()
    agent.holder = undefined
    // Runs in a later turn: the current turn may be in the middle of the agent's disconnection.
    m.delay(0, () => answered(lives))
  }
  let again: ReturnType<MasterContext['delay']> | undefined
  const limit = m.delay(ANSWER_LIMIT_MS, () => settle(false))
  agent.holder = settle
  ask()
}
