// Runs single tests with a mistake, many in one process (worker.js). Most mistakes are noticed within milliseconds this way.

import { fork } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { Family } from '../process-tree.js'
import { removeGroups } from '../leftovers.js'
import { endedWithUs } from '../test-file.js'
import { inParallel } from './parallel.js'
import { noted, turnOn } from './test-files.js'

/** A test gets this many times as long as without a mistake, and a while, before the mistake counts as an endless loop. */
const PATIENCE = 8
const TIMEOUT_MS = 10_000
/** To import a test file, and to run one of its tests without a mistake. */
const LIMIT_MS = 60_000
/** Single tests that take longer than this together are not worth the wait: the quick ones have seen the same lines. */
const LONGEST_SEARCH_S = 60

/**
 * @typedef {import('./instrument.js').Planted} Planted
 * @typedef {import('./instrument.js').Verdict} Verdict
 * @typedef {import('./worker.js').Request} Request
 * @typedef {import('./worker.js').Answer} Answer
 *
 * @typedef {object} Single a test that passes without a mistake
 * @property {string} file
 * @property {number} index
 * @property {number} ms
 * @property {Set<string>} reached ids of the mistakes whose places it reaches
 * @property {Set<string>} early those that its file reaches before any test runs, or in processes that it starts
 */

/** A process in a copy that runs tests. */
class Runner {
  #family
  #child
  /** Set when it ran for too long. */
  isEndless = false

  /** @param {string} copy @param {string} mistake its id, when it is on from the start */
  constructor(copy, mistake) {
    turnOn(copy, mistake)
    this.#child = fork(fileURLToPath(new URL('./worker.js', import.meta.url)), {
      cwd: copy,
      detached: true, // a process group of its own, as for a test file
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
      execArgv: ['--max-semi-space-size=64'],
      env: { ...process.env, TMPDIR: join(copy, 'tmp'), MUTANTS_ACTIVE: mistake },
    })
    this.#family = new Family(/** @type {number} */ (this.#child.pid))
    endedWithUs.add(this.#family)
  }

  /**
   * @param {Request} request
   * @param {number} limitMs
   * @returns {Promise<Answer | undefined>} nothing when the process ended over it, or had to be ended
   */
  async run(request, limitMs) {
    const ended = new AbortController()
    const { signal } = ended
    const timer = setTimeout(() => {
      this.isEndless = true
      this.#family.end()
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
    this.#family.end()
    endedWithUs.delete(this.#family)
    removeGroups(/** @type {number} */ (this.#child.pid))
  }
}

/** Runs single tests in a copy, in one process as long as it lives. */
class Bench {
  #copy
  #mistake
  /** @type {Runner | undefined} */
  #runner

  /** @param {string} copy @param {string} [mistake] its id, when it is on from the start */
  constructor(copy, mistake = '') {
    this.#copy = copy
    this.#mistake = mistake
  }

  /**
   * @param {Request} request
   * @param {number} limitMs
   * @returns {Promise<Answer | 'endless' | 'died'>}
   */
  async run(request, limitMs) {
    const isNew = this.#runner === undefined
    this.#runner ??= new Runner(this.#copy, this.#mistake)
    const answer = await this.#runner.run(request, limitMs)
    if (answer) return answer
    const { isEndless } = this.#runner
    this.end()
    if (isEndless) return 'endless'
    // What an earlier test left behind may have ended it.
    return isNew ? 'died' : this.run(request, limitMs)
  }

  end() {
    this.#runner?.end()
    this.#runner = undefined
  }
}

/**
 * Runs the tests of these files without any mistake, one by one.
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
    const bench = new Bench(copy)
    const start = await bench.run({ file, mistake: '' }, LIMIT_MS)
    /** @type {Single[]} */
    const passed = []
    const early = new Set(typeof start === 'object' ? start.reached : [])
    const count = typeof start === 'object' ? start.count : 0
    for (let index = 0; index < count; index++) {
      const answer = await bench.run({ file, index, mistake: '' }, LIMIT_MS)
      if (typeof answer === 'object' && answer.passed)
        passed.push({ file, index, ms: answer.ms, reached: new Set(answer.reached), early })
    }
    bench.end()
    for (const id of noted(copy)) early.add(id)
    singles.push(...passed)
    if (passed.length < count || count === 0) others.push(file)
  })
  return { singles: singles.sort((a, b) => a.ms - b.ms), others }
}

/**
 * Runs the tests that reach a mistake until one fails.
 * @param {Planted} mistake
 * @param {string} copy
 * @param {Single[]} singles
 * @param {Map<string, Bench>} benches by copy
 * @param {number} searchS
 * @returns {Promise<Verdict>}
 */
export async function judgeBySingles({ id }, copy, singles, benches, searchS) {
  const searchMs = 1000 * Math.min(searchS, LONGEST_SEARCH_S)
  const direct = singles.filter(({ reached }) => reached.has(id))
  const shared = benches.get(copy) ?? new Bench(copy)
  benches.set(copy, shared)
  const verdict = await search(id, direct, shared, searchMs)
  if (verdict) return verdict
  const early = singles.filter(it => it.early.has(id))
  if (early.length > 0) {
    shared.end() // the file that tells a process its mistake is one for each copy
    const own = new Bench(copy, id)
    const verdict = await search(id, early, own, searchMs)
    own.end()
    if (verdict) return verdict
  }
  return { reachedBy: [...new Set([...direct, ...early].map(({ file }) => file))] }
}

/**
 * @param {string} mistake
 * @param {Single[]} tests
 * @param {Bench} bench
 * @param {number} searchMs
 * @returns {Promise<Verdict | undefined>}
 */
async function search(mistake, tests, bench, searchMs) {
  let spentMs = 0
  for (const { file, index, ms } of tests) {
    if (spentMs > searchMs) return undefined
    spentMs += ms
    const limitMs = ms * PATIENCE + TIMEOUT_MS
    const answer = await bench.run({ file, index, mistake }, limitMs)
    if (typeof answer !== 'object' || !answer.passed)
      return { by: file, isEndless: answer === 'endless' }
  }
  return undefined
}

/** @param {Iterable<Bench>} benches */
export function endAll(benches) {
  for (const bench of benches) bench.end()
}
