// Runs one test file under plain node and reads its TAP with tap's own parser.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Parser } from 'tap-parser'
import { commandOf, Family, secondsOfEnded } from './process-tree.js'
import { removeGroups } from './leftovers.js'
import { root } from './run.js'
import { isLong } from './test-kinds.js'

/** tap itself ends a test file that takes longer, and says which test ran. */
const LIMIT_S = { quick: 240, long: 900 }
/** If tap cannot, being busy or blocked, SIGTERM makes it report what was running; after the second time it is killed. */
const GRACE_MS = 10_000
/** Processes that a test started and did not wait for must have ended by then. */
const LEAVING_MS = 5_000
/** How often a test's processes are looked up, so that those that leave its group are known when their parents are gone. */
const POLL_MS = 2_000

/**
 * @typedef {object} FileResult
 * @property {string} file the source, `test/….test.ts`
 * @property {number} ms
 * @property {number} [cpuSeconds] processor time of the file and of the processes that it waited for; not known of files that run together
 * @property {number} passed tests, where a test is a `t.test` at the file's top level, or a bare assertion there
 * @property {number} failed
 * @property {{ name: string, reason: string }[]} skipped
 * @property {string[]} reports one text a failure
 */

/**
 * @typedef {object} Options
 * @property {boolean} [snapshot] records tap's snapshots anew
 * @property {string | undefined} [coverage] the folder where V8 is to leave what was reached
 * @property {boolean} [echo] shows the TAP as it comes
 * @property {string} [top] the folder with the built files
 * @property {Record<string, string>} [env] more environment
 * @property {string[]} [nodeArgs] more options of node
 * @property {number} [limitS] when the file is ended
 * @property {number} [graceMs] how long it has to say what was running then
 */

/** @type {Set<Family>} the processes of tests that run now: `endWithUs` ends them */
export const endedWithUs = new Set()

let endsWithUs = false

/** A test file is in a process group of its own and does not get the terminal's Ctrl-C: it is ended when this process is. */
export function endWithUs() {
  if (endsWithUs) return
  endsWithUs = true
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    // Not once: timeout(1) and npm send a signal twice, and the second would break off the tidying at the exit.
    process.on(signal, () => {
      for (const family of endedWithUs) family.end()
      process.exit(1)
    })
  }
}

/** Node has noted the folder before this runs; what the test starts is not to hear of it. */
const FORGET = 'data:text/javascript,delete process.env.NODE_V8_COVERAGE'

/**
 * @param {string} file
 * @param {Options} options
 * @returns {Promise<FileResult>}
 */
export async function runFile(file, options) {
  const result = newResult(file)
  const built = join('build', file.replace(/\.tsx?$/, '.js'))
  const end = await runNode([built], limitOf(file), options, parser => listen(parser, result))
  result.ms = end.ms
  result.cpuSeconds = end.cpuSeconds
  const problem = problemOf(end, result.failed > 0)
  if (problem) fail(result, problem)
  else if (result.passed + result.failed + result.skipped.length === 0) fail(result, 'has no test')
  if (result.failed > 0 && end.errors) result.reports.push(indent(end.errors))
  return result
}

/**
 * @param {string} file
 * @returns {FileResult}
 */
export function newResult(file) {
  return { file, ms: 0, passed: 0, failed: 0, skipped: [], reports: [] }
}

/** @param {string} file */
const limitOf = file => (isLong(file) ? LIMIT_S.long : LIMIT_S.quick)

/**
 * @typedef {object} End of a process that ran tests
 * @property {number} ms
 * @property {number} cpuSeconds
 * @property {number | null} status
 * @property {NodeJS.Signals | null} signal
 * @property {string[]} left command lines of processes that it left running
 * @property {import('tap-parser').FinalResults | undefined} summary
 * @property {string} errors text of its standard error output
 */

/**
 * Runs a script that writes TAP, and ends all that it leaves running.
 * @param {string[]} script with its arguments
 * @param {number} usualLimitS
 * @param {Options} options
 * @param {(parser: Parser) => void} listenTo
 * @returns {Promise<End>}
 */
export async function runNode(script, usualLimitS, options, listenTo) {
  const { snapshot = false, coverage, echo = false, top = root, env = {}, nodeArgs = [] } = options
  const { limitS = usualLimitS, graceMs = GRACE_MS } = options

  endWithUs()
  const started = performance.now()
  // A whole simulated cluster makes short-lived objects faster than the default size of their space is meant for.
  const flags = ['--enable-source-maps', '--max-semi-space-size=64', ...nodeArgs]
  if (coverage) flags.push('--import', FORGET)
  secondsOfEnded() // what ended before was no test
  const child = spawn(process.execPath, [...flags, ...script], {
    cwd: top,
    detached: true, // a process group of its own: whatever the test leaves running can be found and ended
    stdio: ['ignore', 'pipe', 'pipe'],
    env: {
      ...process.env,
      TAP: '1',
      TAP_TIMEOUT: String(limitS),
      ...(snapshot ? { TAP_SNAPSHOT: '1' } : {}),
      ...(coverage ? { NODE_V8_COVERAGE: coverage } : {}),
      ...env,
    },
  })
  const family = new Family(/** @type {number} */ (child.pid))
  endedWithUs.add(family)

  let [errors, cpuSeconds] = ['', 0]
  child.stderr.setEncoding('utf8').on('data', text => (errors += text))
  /** @type {import('tap-parser').FinalResults | undefined} */
  let summary
  const parser = new Parser(final => {
    summary = final
  })
  listenTo(parser)
  child.stdout.on('data', chunk => parser.write(chunk)).on('end', () => parser.end())
  if (echo) child.stdout.pipe(process.stdout, { end: false })

  const looks = setInterval(() => family.look(), POLL_MS)
  const limits = [
    setTimeout(() => child.kill('SIGTERM'), limitS * 1000 + graceMs),
    setTimeout(() => family.end(), limitS * 1000 + 2 * graceMs),
  ]
  child.once('exit', () => (cpuSeconds = secondsOfEnded()))
  const closed = once(child, 'close')
  const [status, signal] = await once(child, 'exit')
  clearInterval(looks)
  for (const timer of limits) clearTimeout(timer)
  // A process that holds the test's output open would hold back `close` too: first see who is left.
  const left = await leftBehind(family)
  // A process that could not be found may still hold it open: it is not waited for.
  await Promise.race([closed, new Promise(resolve => setTimeout(resolve, GRACE_MS).unref())])
  child.stdout?.destroy()
  child.stderr?.destroy()
  endedWithUs.delete(family)
  if (signal !== null || left.length > 0) removeGroups(/** @type {number} */ (child.pid))
  const ms = performance.now() - started
  return { ms, cpuSeconds, status, signal, left, summary, errors: errors.trim() }
}

/**
 * @param {End} end
 * @param {boolean} hasFailed whether failed tests explain the exit status
 * @returns {string | undefined} nothing if all else went well
 */
export function problemOf({ ms, status, signal, left, summary }, hasFailed) {
  if (signal === null && left.length > 0) return `left running after its end: ${left.join(', ')}`
  if (hasFailed) return undefined
  if (signal) return `ended by ${signal} after ${Math.round(ms / 1000)} s`
  if (status !== 0 || !isWhole(summary)) return `exit status ${status}; ${problems(summary)}`
  return undefined
}

/**
 * Whether all planned tests have passed. The parser also calls a result not ok if commands under test wrote lines that look like TAP; tap's
 * own exit status says that nothing failed.
 * @param {import('tap-parser').FinalResults | undefined} summary
 */
function isWhole(summary) {
  if (!summary || summary.ok) return summary !== undefined
  return summary.failures.length === 0 && summary.count > 0 && summary.plan.end === summary.count
}

/**
 * Ends what is still alive of a test's processes.
 * @param {Family} family
 * @returns {Promise<string[]>} their command lines
 */
async function leftBehind(family) {
  let left = family.look()
  for (let waited = 0; left.length > 0 && waited < LEAVING_MS; waited += 100) {
    await sleep(100)
    left = family.look()
  }
  const commands = left.map(({ pid }) => commandOf(pid))
  family.end()
  return commands
}

/**
 * Counts the file's top-level tests, and collects what failed or was skipped at any depth.
 * @param {Parser} parser
 * @param {FileResult} result
 */
export function listen(parser, result) {
  parser.on('assert', point => {
    if (point.skip) return
    if (point.ok || point.todo) result.passed += 1
    else result.failed += 1
  })
  const nested = (/** @type {Parser} */ inner) => {
    inner.on('child', nested)
    inner.on('assert', point => {
      if (point.skip) {
        const reason = typeof point.skip === 'string' ? point.skip : 'no reason given'
        result.skipped.push({ name: point.fullname, reason })
      } else if (!point.ok && !point.todo && !point.closingTestPoint) {
        result.reports.push(describe(point))
      }
    })
    inner.on('bailout', reason => fail(result, `bailed out: ${reason}`))
  }
  nested(parser)
}

/** @param {import('tap-parser').Result} point */
function describe(point) {
  const { diff, at, stack, source, ...rest } = point.diag ?? {}
  const details = [
    at ? `${at.fileName}:${at.lineNumber}:${at.columnNumber}` : '',
    source,
    diff,
    stack,
    Object.keys(rest).length > 0 ? JSON.stringify(rest, null, 2) : '',
  ]
  const lines = details.filter(Boolean).map(text => indent(String(text).trimEnd()))
  return indent([point.fullname, ...lines].join('\n'))
}

/** @param {import('tap-parser').FinalResults | undefined} summary */
function problems(summary) {
  const errors = summary?.failures.map(it => ('tapError' in it ? it.tapError : '')).filter(Boolean)
  return errors && errors.length > 0 ? errors.join('; ') : 'no result'
}

/**
 * @param {FileResult} result
 * @param {string} why
 */
export function fail(result, why) {
  result.failed += 1
  result.reports.push(indent(why))
}

/** @param {string} text */
export function indent(text) {
  return text.replace(/^(?=.)/gm, '  ')
}
