// Runs probes: on the host in system-probes.ts, with scripted results in the simulator.

import type { HostPort } from '../../machine/processes/sockets.ts'
import type { Probe, ProbeResult } from './probe.ts'

/** The task that a probe is about. */
export interface ProbeTarget {
  readonly containerId: string
  /** Id of the task's framework. Probes are limited per framework, so that one framework cannot starve the others. */
  readonly framework: string
  /** The environment of the task's program. A command that checks the task has it, too, and its own variables on top. */
  readonly env: Readonly<Record<string, string>>
  /** Ports of the machine on which only the task's own answers count. */
  readonly ownPorts?: readonly HostPort[]
}

export interface Probes {
  /** Why a task with these ports cannot be launched; undefined if they are free. Never rejects. Absent: ports are not checked. */
  portConflict?(ports: readonly HostPort[]): Promise<string | undefined>
  /**
   * Resolves to undefined if there is no result: nothing answers, or the command could not be started. Never rejects. `begun` is called
   * when it is this probe's turn. When `stop` is aborted, the probe ends, and its result does not matter any more.
   */
  ask(
    probe: Probe,
    task: ProbeTarget,
    stop: AbortSignal,
    begun: () => void,
  ): Promise<ProbeResult | undefined>
}

interface Waiting {
  readonly framework: string
  readonly go: () => void
}

/**
 * Limits how many probes are made at a time, in total and per framework. The others wait; next is the first probe whose framework is below
 * its limit. So a framework whose tasks never answer delays only its own probes.
 */
export class BoundedProbes implements Probes {
  readonly #probes: Probes
  readonly #max: number
  readonly #maxPerFramework: number
  /** The framework of each probe that is being made. */
  readonly #running: string[] = []
  readonly #waiting = new Set<Waiting>()

  constructor(probes: Probes, max: number, maxPerFramework: number) {
    this.#probes = probes
    this.#max = max
    this.#maxPerFramework = maxPerFramework
  }

  async ask(
    probe: Probe,
    task: ProbeTarget,
    stop: AbortSignal,
    begun: () => void,
  ): Promise<ProbeResult | undefined> {
    const { framework } = task
    if (!(await this.#acquire(framework, stop))) return undefined
    try {
      return await this.#probes.ask(probe, task, stop, begun)
    } finally {
      this.#release(framework)
    }
  }

  /** Waits for a turn. False if the probe was given up meanwhile. */
  async #acquire(framework: string, stop: AbortSignal): Promise<boolean> {
    if (stop.aborted) return false
    if (this.#hasSlot(framework)) {
      this.#running.push(framework)
      return true
    }
    return new Promise(resolve => {
      const end = (isTurn: boolean): void => {
        this.#waiting.delete(waiting)
        stop.removeEventListener('abort', abort)
        resolve(isTurn)
      }
      const abort = (): void => end(false)
      const waiting: Waiting = { framework, go: () => end(true) }
      this.#waiting.add(waiting)
      stop.addEventListener('abort', abort)
    })
  }

  #hasSlot(framework: string): boolean {
    const ofOne = this.#running.filter(each => each === framework)
    return this.#running.length < this.#max && ofOne.length < this.#maxPerFramework
  }

  #release(framework: string): void {
    this.#running.splice(this.#running.indexOf(framework), 1)
    for (const waiting of this.#waiting) {
      if (!this.#hasSlot(waiting.framework)) continue
      this.#running.push(waiting.framework)
      waiting.go()
      return
    }
  }
}
