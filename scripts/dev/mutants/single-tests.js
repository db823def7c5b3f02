// Runs single tests against a mutant, many in one process (worker.js). This kills most mutants
// within milliseconds.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { ProcessTree } from '../process-tree.js'
import { removeCgroups } from '../leftovers.js'
import { runningTests } from '../test-file.js'
import { inParallel } from './parallel.js'
import { reachedMutants, activate } from './test-files.js'

/** A test times out after this multiple of its normal duration, plus TIMEOUT_MS. */
const TIMEOUT_FACTOR = 8
const TIMEOUT_MS = 10_000
/** To import a test file, and to run one of its tests without a mutant. */
const BASELINE_TIMEOUT_MS = 60_000
/**
 * Limit for the single tests of one mutant. The slower tests cover the same lines as the quick
 * ones.
 */
const MAX_SEARCH_S = 60

/**
 * @typedef {import('./instrument.js').Mutant} Mutant
 * @typedef {import('./instrument.js').Verdict} Verdict
 * @typedef {import('./worker.js').Request} Request
 * @typedef {import('./worker.js').Answer} Answer
 *
 * @typedef {object} Single a test that passes without a mutant
 * @property {string} file
 * @property {number} index
 * @property {number} ms
 * @property {Set<string>} reached ids of the mutants whose places it reaches
 * @property {Set<string>} early those that its file reaches before any test runs, or in processes that it starts
 */

/** A process in a copy that runs tests. */
class Runner {
  #tree
  #child
  /** Set when it ran for too long. */
  timedOut = false

  /** @param {string} copy @param {string} mutant its id, if it is active from the start */
  constructor(copy, mutant) {
    activate(copy, mutant)
    this.#child = fork(fileURLToPath(new URL('./worker.js', import.meta.url)), {
      cwd: copy,
      detached: true, // a process group of its own, as for a test file
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      execArgv: ['--max-semi-space-size=64'],
      env: { ...process.env, TMPDIR: join(copy, 'tmp'), MUTANTS_ACTIVE: mutant },
    })
    this.#tree = new ProcessTree(/** @type {number} */ (this.#child.pid))
    runningTests.add(this.#tree)
  }

  /**
   * @param {Request} request
   * @param {number} limitMs
   * @returns {Promise<Answer | undefined>} undefined if the process exited or was killed
   */
  async run(request, limitMs) {
    const ended = new AbortController()
    const { signal } = ended
    const timer = setTimeout(() => {
      this.timedOut = true
      this.#tree.kill()
    }, limitMs)
    try {
      this.#child.send(request, () => {})
      const answer = once(this.#child, 'message', { signal }).then(([it]) => it)
      const exit = once(this.#child, 'exit', { signal }).then(() => undefined)
      return await Promise.race([answer, exit])
    } finally {
      clearTimeout(timer)
      ended.abort()
    }
  }

  end() {
    this.#tree.kill()
    runningTests.delete(this.#tree)
    removeCgroups(/** @type {number} */ (this.#child.pid))
  }
}

/** Runs single tests in a copy, and restarts the process when it exits. */
class Worker {
  #copy
  #mutant
  /** @type {Runner | undefined} */
  #runner

  /** @param {string} copy @param {string} [mutant] its id, if it is active from the start */
  constructor(copy, mutant = '') {
    this.#copy = copy
    this.#mutant = mutant
  }

  /**
   * @param {Request} request
   * @param {number} limitMs
   * @returns {Promise<Answer | 'timeout' | 'died'>}
   */
  async run(request, limitMs) {
    const isNew = this.#runner === undefined
    this.#runner ??= new Runner(this.#copy, this.#mutant)
    const answer = await this.#runner.run(request, limitMs)
    if (answer) return answer
    const { timedOut } = this.#runner
    this.end()
    if (timedOut) return 'timeout'
    // A leftover of an earlier test may have crashed the process.
    return isNew ? 'died' : this.run(request, limitMs)
  }

  end() {
    this.#runner?.end()
    this.#runner = undefined
  }
}

/**
 * Runs the tests of these files without any mutant, one by one.
 * @param {string[]} files
 * @param {string[]} copies
 * @returns {Promise<{ singles: Single[], others: string[] }>} the quickest first; others: files that do not run this way
 */
export async function coverSingles(files, copies) {
  /** @type {Single[]} */
  const singles = []
  /** @type {string[]} */
  const others = []
  await inParallel(files, copies, async (file, copy) => {
    const worker = new Worker(copy)
    const start = await worker.run({ file, mutant: '' }, BASELINE_TIMEOUT_MS)
    /** @type {Single[]} */
    const passed = []
    const early = new Set(typeof start === 'object' ? start.reached : [])
    const count = typeof start === 'object' ? start.count : 0
    for (let index = 0; index < count; index++) {
      const answer = await worker.run({ file, index, mutant: '' }, BASELINE_TIMEOUT_MS)
      if (typeof answer === 'object' && answer.passed)
        passed.push({ file, index, ms: answer.ms, reached: new Set(answer.reached), early })
    }
    worker.end()
    for (const id of reachedMutants(copy)) early.add(id)
    singles.push(...passed)
    if (passed.length < count || count === 0) others.push(file)
  })
  return { singles: singles.sort((a, b) => a.ms - b.ms), others }
}

/**
 * Runs the tests that reach a mutant until one fails.
 * @param {Mutant} mutant
 * @param {string} copy
 * @param {Single[]} singles
 * @param {Map<string, Worker>} workers by copy
 * @param {number} searchS
 * @returns {Promise<Verdict>}
 */
export async function testWithSingles({ id }, copy, singles, workers, searchS) {
  const searchMs = 1000 * Math.min(searchS, MAX_SEARCH_S)
  const direct = singles.filter(({ reached }) => reached.has(id))
  const shared = workers.get(copy) ?? new Worker(copy)
  workers.set(copy, shared)
  const verdict = await search(id, direct, shared, searchMs)
  if (verdict) return verdict
  const early = singles.filter(it => it.early.has(id))
  if (early.length > 0) {
    shared.end() // each copy has only one file that names the active mutant
    const own = new Worker(copy, id)
    const verdict = await search(id, early, own, searchMs)
    own.end()
    if (verdict) return verdict
  }
  return { reachedBy: [...new Set([...direct, ...early].map(({ file }) => file))] }
}

/**
 * @param {string} mutant
 * @param {Single[]} tests
 * @param {Worker} worker
 * @param {number} searchMs
 * @returns {Promise<Verdict | undefined>}
 */
async function search(mutant, tests, worker, searchMs) {
  let spentMs = 0
  for (const { file, index, ms } of tests) {
    if (spentMs > searchMs) return undefined
    spentMs += ms
    const limitMs = ms * TIMEOUT_FACTOR + TIMEOUT_MS
    const answer = await worker.run({ file, index, mutant }, limitMs)
    if (typeof answer !== 'object' || !answer.passed)
      return { by: file, timedOut: answer === 'timeout' }
  }
  return undefined
}

/** @param {Iterable<Worker>} workers */
export function endAll(workers) {
  for (const worker of workers) worker.end()
}
