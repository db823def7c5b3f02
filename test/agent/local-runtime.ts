// A runtime without a network, for the actors of src/agent/containers.

import type { Actor } from '../../src/actors/actor.ts'
import { Runtime } from '../../src/actors/runtime/runtime.ts'
import type { Fatal } from '../../src/actors/runtime/runtime-options.ts'
import { systemClock } from '../../src/actors/system/system-clock.ts'
import { silentLogger } from '../../src/base/log.ts'
import { SeededRandom } from '../../src/base/random.ts'

const rethrow: Fatal = (_, error) =>
  process.nextTick(() => {
    throw error
  })

export const localRuntime = (fatal = rethrow): Runtime =>
  new Runtime({
    address: 'local:0',
    clock: systemClock,
    random: new SeededRandom([1, 2, 3, 4]),
    transport: { dial() {}, onChannel() {}, close: async () => {} },
    log: silentLogger,
    fatal,
  })

/** Spawns an actor in a runtime of its own. */
export function spawned<A extends Actor>(actor: A): A {
  localRuntime().spawn(actor)
  return actor
}

/** `Resume` for a containerizer that a test calls directly, without its actor. */
export const resume = <T>(promise: Promise<T>): Promise<T> => promise
