// Runs the tests under plain node: small files together in one process, each other file in its own, several processes at once. tap's own
// runner would do the same, but costs as much again per file for loaders that built files do not need (docs/internals/hacking.md has the figures).

import { availableParallelism } from 'node:os'
import { prebuild } from './build.js'
import { CHECKS, runCheck } from './check.js'
import { ensureChromium } from './chromium.js'
import { Failure, filesBelow } from './run.js'
import { setup } from './setup.js'
import { runFile } from './test-file.js'
import { isLong, needsIdleMachine, usesBrowser } from './test-kinds.js'
import { groupsOf, runTogether } from './shared-process/run.js'

/** @typedef {import('./test-file.js').FileResult} FileResult */

/**
 * @param {string[]} args names of test files or parts of them. Without names: all checks and all quick tests, or with
 *   `--long` all long tests. `--snapshot` records the snapshots anew.
 * @returns {Promise<number>} the exit status
 */
export async function test(args) {
  const wanted = args.filter(arg => !arg.startsWith('--'))
  const snapshot = args.includes('--snapshot')
  const long = args.includes('--long')
  /** @type {string[]} */
  const broken = []
  /** @type {FileResult[]} */
  let results = []
  try {
    // Commands that do not build are a failure; but tests of modules say where the fault is, so they run all the same.
    await setup().catch(error => broken.push(`build of dist/: ${messageOf(error)}`))
    await prebuild()
    if (wanted.length > 0 || long) {
      const files = select(wanted).filter(file => !long || isLong(file))
      results = await runFiles(files, { snapshot })
    } else {
      const checks = CHECKS.map(check => async () => {
        if (!(await runCheck(check))) broken.push(check.name)
      })
      const files = select([]).filter(file => !isLong(file))
      results = await runFiles(files, { snapshot, checks, chromium: ensureChromium() })
    }
  } catch (error) {
    broken.push(messageOf(error))
  }
  return summarize(results, broken)
}

/** @param {unknown} error */
function messageOf(error) {
  if (error instanceof Failure) return error.message
  throw error
}

/**
 * @param {string[]} wanted parts of names; none: all files
 * @returns {string[]} test files of both kinds, quick and long
 */
export function select(wanted) {
  const files = filesBelow('test').filter(file => /\.test\.tsx?$/.test(file))
  if (wanted.length === 0) return files
  const selected = files.filter(file => wanted.some(part => file.includes(part)))
  if (selected.length === 0)
    throw new Failure(`No test file's name has ${wanted.join(' or ')} in it.`)
  return selected
}

/** Files whose paths begin so take longest. One of them at the end would leave the other cores idle. */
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

/** Two files more than there are cores: some wait for real processes most of the time. */
const AT_ONCE = availableParallelism() + 2

/**
 * @param {string[]} files
 * @param {import('./test-file.js').Options & More} options
 *
 * @typedef {object} More
 * @property {(() => Promise<void>)[]} [checks] run before the first files, and beside them
 * @property {Promise<void>} [chromium] resolves when the tests in a browser may run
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
          ? await runTogether([file, ...more], options)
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
  await Promise.all(Array.from({ length: AT_ONCE }, work))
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
 * The last line is for machines as well as people: `N passed, N failed[, N skipped]`.
 * @param {FileResult[]} results
 * @param {string[]} broken checks that failed; each counts as one failure
 */
export function summarize(results, broken) {
  let [passed, failed, skipped] = [0, broken.length, 0]
  let text = '\n'
  for (const result of results) {
    passed += result.passed
    failed += result.failed
    skipped += result.skipped.length
    for (const { name, reason } of result.skipped)
      text += `Skipped: ${result.file}: ${name}: ${reason}\n`
  }
  for (const { file } of results.filter(it => it.failed > 0)) text += `Failed: ${file}\n`
  for (const name of broken) text += `Failed: ${name}\n`
  text += `${passed} passed, ${failed} failed`
  if (skipped > 0) text += `, ${skipped} skipped`
  process.stdout.write(`${text}\n`)
  return failed === 0 ? 0 : 1
}
