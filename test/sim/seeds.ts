// Explores many seeds: in this process, or in several others of its kind, each of which takes the next seed when it is
// done with one.

import { type ChildProcess, fork } from 'node:child_process'
import { once } from 'node:events'
import { fileURLToPath } from 'node:url'

/** A job's process is started with this as its last argument. */
export const WORKER = '--worker'

const ENTRY = fileURLToPath(new URL('./main.js', import.meta.url))
/**
 * Most of what an event makes dies with the next one: a larger nursery saves a tenth of the time. Threads that collect garbage together
 * cost another tenth, since all cores have seeds to explore.
 */
const NODE_FLAGS = ['--enable-source-maps', '--max-semi-space-size=64', '--single-threaded-gc']

interface Seeded {
  readonly seed: number
}

export interface SeedsOptions<Run, Report> {
  readonly first: number
  /** Infinity: until Ctrl-C. */
  readonly count: number
  readonly jobs: number
  /** The words that choose the simulation, as behind `npm run sim --`. */
  readonly command: readonly string[]
  readonly of: (seed: number) => Run
  readonly explore: (run: Run) => Promise<Report>
  readonly done: (report: Report) => void | Promise<void>
}

/** Resolves when all seeds are done. After a Ctrl-C no further seed is begun. */
export async function exploreSeeds<Run extends Seeded, Report>(
  options: SeedsOptions<Run, Report>,
): Promise<void> {
  const { first, count, jobs, command, of, explore, done } = options
  let next = first
  let end = first + count
  const serve = async (run: typeof explore): Promise<void> => {
    while (next < end) await done(await run(of(next++)))
  }
  const inChild = async (): Promise<void> => {
    const child = fork(ENTRY, [...command, WORKER], {
      execArgv: NODE_FLAGS,
      serialization: 'advanced',
    })
    try {
      await serve(run => ask<Report>(child, run))
    } finally {
      if (child.connected) child.disconnect()
    }
  }
  // A debugger or profiler of this process sees a single seed.
  if (count === 1) return serve(explore)
  process.once('SIGINT', () => (end = next))
  await Promise.all(Array.from({ length: Math.min(jobs, count) }, inChild))
}

function ask<Report>(child: ChildProcess, run: Seeded): Promise<Report> {
  return new Promise((resolve, reject) => {
    const ended = (code: number | null): void =>
      reject(new Error(`the process that explored seed ${run.seed} ended with status ${code}`))
    child.once('exit', ended)
    child.once('message', report => {
      child.off('exit', ended)
      resolve(report as Report)
    })
    child.send(run)
  })
}

/** The other side: explores what it is asked to, and ends with the process that asks. */
export async function serveSeeds(explore: (run: never) => Promise<object>): Promise<never> {
  // A Ctrl-C reaches all processes of the terminal; the first of them says when it is over.
  process.on('SIGINT', () => {})
  process.on('message', run => {
    void explore(run as never).then(report => process.connected && process.send!(report))
  })
  await once(process, 'disconnect')
  return process.exit()
}
