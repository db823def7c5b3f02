// A custom executor of a simulated cluster: the real actor, in a process of its own that an agent starts.

import { exitedWith } from '../agent/machine/processes/wait-status.ts'
import {
  type Executor,
  type ExecutorEnvironment,
  executorEnvironment,
} from '../framework/executor.ts'
import type { VirtualProcess } from './virtual-processes.ts'
import type { World } from './world.ts'

/** Runs the executor that `make` returns, at `address`. When the executor has ended, its process exits: with 0 if it succeeded. */
export function startExecutor<T extends Executor>(
  world: World,
  address: string,
  process: VirtualProcess,
  make: (environment: ExecutorEnvironment) => T,
): T {
  const runtime = world.start(address)
  const executor = make(executorEnvironment(process.spec.env))
  void runtime.wait(runtime.spawn(executor)).then(async () => {
    await runtime.shutdown()
    process.end(exitedWith(executor.succeeded ? 0 : 1))
  })
  return executor
}
