// Runs whole test files with a mutant: those that start commands or a browser, and those that cannot run test by test.

import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { runFile } from '../test-file.js'
import { usesBrowser } from '../test-kinds.js'
import { inParallel, print } from './parallel.js'
import { PAGE, prelude } from './instrument.js'

/** A test file times out after this multiple of its normal duration, plus TIMEOUT_S. */
const TIMEOUT_FACTOR = 4
const TIMEOUT_S = 10

/**
 * @typedef {import('./instrument.js').Source} Source
 * @typedef {import('./instrument.js').Mutant} Mutant
 * @typedef {import('./instrument.js').Verdict} Verdict
 *
 * @typedef {object} Covered a test file that passes without a mutant
 * @property {string} file
 * @property {number} seconds
 * @property {Set<string>} mutants ids of the mutants whose places it reaches
 */

/**
 * Runs a test file in a copy, with one mutant or none.
 * @param {string} file
 * @param {string} copy
 * @param {string} mutant its id, or nothing
 * @param {Source[]} page files of the page with mutants, which tests build themselves
 * @param {import('../test-file.js').Options} [options]
 */
async function runWith(file, copy, mutant, page, options) {
  for (const { name, content } of page) writeFileSync(join(copy, name), prelude(mutant) + content)
  activate(copy, mutant)
  const result = await runFile(file, { top: copy, env: { TMPDIR: join(copy, 'tmp') }, ...options })
  return { ...result, reached: reachedMutants(copy) }
}

/**
 * Activates a mutant for processes that start in the copy from now on, and clears the list of reached mutants.
 * @param {string} copy
 * @param {string} mutant its id, or nothing
 */
export function activate(copy, mutant) {
  writeFileSync(join(copy, 'tmp/active'), mutant)
  writeFileSync(join(copy, 'tmp/reached'), '')
  chmodSync(join(copy, 'tmp/reached'), 0o666) // commands run as other users, too
}

/** The mutants that the processes in a copy have reached. @param {string} copy */
export function reachedMutants(copy) {
  return new Set(readFileSync(join(copy, 'tmp/reached'), 'utf8').split(' ').filter(Boolean))
}

/**
 * Runs the tests without any mutant.
 * @param {string[]} files
 * @param {string[]} copies
 * @param {Source[]} page
 * @returns {Promise<Covered[]>} the most promising first: quick ones that reach few places
 */
export async function coverFiles(files, copies, page) {
  /** @type {Covered[]} */
  const covered = []
  await inParallel(files, copies, async (file, copy) => {
    const { failed, ms, reports, reached } = await runWith(file, copy, '', page)
    if (failed > 0)
      return print(`skipped, because it fails without a mutant: ${file}\n${reports[0] ?? ''}`)
    if (reached.size > 0 || usesBrowser(file))
      covered.push({ file, seconds: ms / 1000, mutants: reached })
  })
  const cost = (/** @type {Covered} */ { seconds, mutants }) => seconds * mutants.size
  return covered.sort((a, b) => cost(a) - cost(b))
}

/**
 * Runs the test files that reach a mutant until one fails.
 * @param {Mutant} mutant
 * @param {string} copy
 * @param {Covered[]} covered
 * @param {Source[]} page
 * @param {number} searchS
 * @returns {Promise<Verdict>}
 */
export async function testWithFiles({ id, file: changed }, copy, covered, page, searchS) {
  const inPage = changed.startsWith(PAGE)
  const tests = covered.filter(
    ({ file, mutants }) => mutants.has(id) || (inPage && usesBrowser(file)),
  )
  let spentS = 0
  for (const { file, seconds } of tests) {
    if (spentS > searchS) break
    spentS += seconds
    const limitS = Math.ceil(seconds * TIMEOUT_FACTOR + TIMEOUT_S)
    const options = { env: { TMPDIR: join(copy, 'tmp'), TAP_BAIL: '1' }, limitS, graceMs: 1_000 }
    const { failed, ms } = await runWith(file, copy, id, page, options)
    if (failed > 0) return { by: file, timedOut: ms > limitS * 1000 }
  }
  return { reachedBy: tests.map(({ file }) => file) }
}
