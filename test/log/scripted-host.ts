// A proposer's process among replicas whose answers a test decides.

import type { Address } from '../../src/actors/pid.ts'
import { collectingLogger } from '../../src/base/log.ts'
import { DEFAULT_TIMING, type Host } from '../../src/log/consensus/phases.ts'
import { Network } from '../../src/log/members/network.ts'
import { VirtualClock } from '../../src/sim/virtual-clock.ts'
import { Dice } from '../sim/dice.ts'
import { scripted } from './scripted.ts'

/** Answers by the name of the request. Undefined: silence. */
export type Script = Readonly<Record<string, (request: never, at: Address) => unknown>>

/** Gives these answers in order, and the last one ever after. */
export function inTurn(...answers: readonly unknown[]): () => unknown {
  let next = 0
  return () => answers[Math.min(next++, answers.length - 1)]
}

export function scriptedHost(addresses: readonly Address[], remote: Script, own: Script = {}) {
  const clock = new VirtualClock(0)
  /** The time, the name and the content of each request, to members and to the local replica. */
  const asked: [ms: number, name: string, request: unknown][] = []
  const answering = (at: Address, script: Script) =>
    scripted(at, (name, request) => {
      asked.push([clock.now(), name, request])
      return script[name]?.(request, at)
    })
  const members = addresses.map(at => answering(at, remote))
  const connect = (pid: string) =>
    (members.find(({ ref }) => ref.pid === pid) ?? answering(pid.split('@')[1]!, remote)).ref
  const local = answering(addresses[0]!, {
    state: () => ({ promised: 0, learnedBelow: 0 }),
    missing: () => [],
    chosen: () => ({ missing: false }),
    ...Object.fromEntries(['learn', 'adopt', 'become', 'welcome'].map(name => [name, () => ({})])),
    ...own,
  })
  const log = collectingLogger()
  const host: Host = {
    network: new Network(
      connect,
      members.map(({ ref }) => ref.pid),
    ),
    quorum: Math.floor(addresses.length / 2) + 1,
    ensemble: addresses.length,
    local: local.ref as unknown as Host['local'],
    random: new Dice(),
    log,
    timing: DEFAULT_TIMING,
    sleep: ms => new Promise(resolve => clock.delay(ms, resolve)),
    soon: run => clock.soon(run),
  }
  /** The result of some work after this time; `pending` if it has none. */
  const result = async <T>(work: Promise<T>, ms = 60_000): Promise<T | 'pending'> => {
    await clock.advance(ms)
    return Promise.race([work, Promise.resolve('pending' as const)])
  }
  const requests = (...names: readonly string[]) => asked.filter(([, name]) => names.includes(name))
  return { host, clock, members, connect, log, result, requests }
}
