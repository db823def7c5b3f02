// Runs the tests with plain node, in concurrent processes. Small files share a process. `tap run`
// would start one for each file, with loaders that compiled files do not need.

import { availableParallelism } from 'node:os'
import { prebuild } from './build.js'
import { CHECKS, runCheck } from './check.js'
import { ensureChromium } from './chromium.js'
import { Failure, filesBelow } from './run.js'
import { setup } from './setup.js'
import { runFile } from './test-file.js'
import { isLong, needsIdleMachine, usesBrowser } from './test-kinds.js'
import { groupsOf, runInSharedProcess } from './shared-process/run.js'

/** @typedef {import('./test-file.js').FileResult} FileResult */

/**
 * @param {string[]} args names of test files or parts of them. Without names: all checks and all quick tests, or with
 *   `--long` all long tests. `--snapshot` records the snapshots again.
 * @returns {Promise<number>} the exit status
 */
export async function test(args) {
  const patterns = args.filter(arg => !arg.startsWith('--'))
  const snapshot = args.includes('--snapshot')
  const long = args.includes('--long')
  /** @type {string[]} */
  const failedChecks = []
  /** @type {FileResult[]} */
  let results = []
  try {
    // A failed build counts as a failure, but the tests still run, because they may locate the
    // fault.
    await setup().catch(error => failedChecks.push(`build of dist/: ${messageOf(error)}`))
    await prebuild()
    if (patterns.length > 0 || long) {
      const files = select(patterns).filter(file => !long || isLong(file))
      results = await runFiles(files, { snapshot })
    } else {
      const checks = CHECKS.map(check => async () => {
        if (!(await runCheck(check))) failedChecks.push(check.name)
      })
      const files = select([]).filter(file => !isLong(file))
      results = await runFiles(files, { snapshot, checks, chromium: ensureChromium() })
    }
  } catch (error) {
    failedChecks.push(messageOf(error))
  }
  return summarize(results, failedChecks)
}

/** @param {unknown} error */
function messageOf(error) {
  if (error instanceof Failure) return error.message
  throw error
}

/**
 * @param {string[]} patterns parts of names; none: all files
 * @returns {string[]} test files of both kinds, quick and long
 */
export function select(patterns) {
  const files = filesBelow('test').filter(file => /\.test\.tsx?$/.test(file))
  if (patterns.length === 0) return files
  const selected = files.filter(file => patterns.some(part => file.includes(part)))
  if (selected.length === 0) throw new Failure(`No test file matches ${patterns.join(' or ')}.`)
  return selected
}

/**
 * Files whose paths contain one of these are the slowest. They start first, so that no core is idle
 * at the end.
 */
const SLOW = [
  '/many-',
  'test/process/',
  'test/web/',
  'test/agent/',
  'test/log/',
  'test/sim/',
  'test/cluster/',
]

/** @param {string} file */
function rank(file) {
  const place = SLOW.findIndex(part => file.includes(part))
  return place < 0 ? SLOW.length : place
}

/** More than the number of cores, because some tests mostly wait for real processes. */
const CONCURRENCY = availableParallelism() + 2

/**
 * @param {string[]} files
 * @param {import('./test-file.js').Options & Scheduling} options
 *
 * @typedef {object} Scheduling
 * @property {(() => Promise<void>)[]} [checks] start before the files, and run concurrently with them
 * @property {Promise<void>} [chromium] resolves when the browser tests may run
 */
export async function runFiles(files, { checks = [], chromium, ...options }) {
  /** @type {FileResult[]} */
  const results = []
  const job =
    (/** @type {string[]} */ [file = '', ...more]) =>
    async () => {
      if (usesBrowser(file)) await chromium
      const ended =
        more.length > 0
          ? await runInSharedProcess([file, ...more], options)
          : [await runFile(file, options)]
      results.push(...ended)
      for (const result of ended) print(result)
    }
  for (const file of files.filter(needsIdleMachine)) await job([file])()
  const others = files.filter(it => !needsIdleMachine(it)).sort((a, b) => rank(a) - rank(b))
  const queue = [...checks, ...groupsOf(others).map(job)]
  const work = async () => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) await next()
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, work))
  return results
}

/** @param {FileResult} result */
function print({ file, ms, cpuSeconds, passed, failed, skipped, reports }) {
  const counts = [
    `${passed} passed`,
    failed > 0 ? `${failed} failed` : '',
    skipped.length > 0 ? `${skipped.length} skipped` : '',
    `${(ms / 1000).toFixed(1)} s`,
    cpuSeconds === undefined ? '' : `CPU ${cpuSeconds.toFixed(1)} s`,
  ]
  const verdict = failed > 0 ? 'FAIL' : 'ok  '
  process.stdout.write(`${verdict} ${file} (${counts.filter(Boolean).join(', ')})\n`)
  for (const report of reports) process.stdout.write(`${report}\n`)
}

/**
 * Scripts parse the last line: `N passed, N failed[, N skipped]`.
 * @param {FileResult[]} results
 * @param {string[]} failedChecks checks that failed; each counts as one failure
 */
export function summarize(results, failedChecks) {
  let [passed, failed, skipped] = [0, failedChecks.length, 0]
  let text = '\n'
  for (const result of results) {
    passed += result.passed
    failed += result.failed
    skipped += result.skipped.length
    for (const { name, reason } of result.skipped)
      text += `Skipped: ${result.file}: ${name}: ${reason}\n`
  }
  for (const { file } of results.filter(it => it.failed > 0)) text += `Failed: ${file}\n`
  for (const name of failedChecks) text += `Failed: ${name}\n`
  text += `${passed} passed, ${failed} failed`
  if (skipped > 0) text += `, ${skipped} skipped`
  process.stdout.write(`${text}\n`)
  return failed === 0 ? 0 : 1
}
