// Runs one test file under plain node and reads its TAP with tap's own parser.

import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Parser } from 'tap-parser'
import { commandOf, ProcessTree, cpuSecondsOfExitedChildren } from './process-tree.js'
import { removeCgroups } from './leftovers.js'
import { root } from './run.js'
import { isLong } from './test-kinds.js'

/** tap aborts a file after this time, and reports the running test. */
const TIMEOUT_S = { quick: 240, long: 900 }
/** If tap is blocked, the file gets SIGTERM after this time, and SIGKILL after twice this time. */
const GRACE_MS = 10_000
/** A process that outlives its test by this time counts as leaked. */
const LEAK_TIMEOUT_MS = 5_000
/**
 * The process tree is polled, so that processes that leave the group are known after their parents
 * exit.
 */
const POLL_MS = 2_000

/**
 * @typedef {object} FileResult
 * @property {string} file the source, `test/….test.ts`
 * @property {number} ms
 * @property {number} [cpuSeconds] CPU time of the file and of the processes that it waited for; unknown for files that share a process
 * @property {number} passed tests, where a test is a `t.test` at the file's top level, or a bare assertion there
 * @property {number} failed
 * @property {{ name: string, reason: string }[]} skipped
 * @property {string[]} reports one for each failure
 */

/**
 * @typedef {object} Options
 * @property {boolean} [snapshot] records tap's snapshots again
 * @property {string | undefined} [coverage] the directory for V8's coverage data
 * @property {boolean} [echo] streams the TAP to stdout
 * @property {string} [top] the folder with the built files
 * @property {Record<string, string>} [env] more environment
 * @property {string[]} [nodeArgs] more options of node
 * @property {number} [limitS] the timeout of the file
 * @property {number} [graceMs] the time to report the running test after the timeout
 */

/** @type {Set<ProcessTree>} the processes of the running tests */
export const runningTests = new Set()

let hasSignalHandlers = false

/**
 * Kills the running tests when this process is terminated. They are in other process groups, so
 * Ctrl-C does not reach them.
 */
export function killTestsOnSignal() {
  if (hasSignalHandlers) return
  hasSignalHandlers = true
  for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP'])) {
    // Not `once`: timeout(1) and npm send a signal twice, and the second would interrupt the
    // clean-up.
    process.on(signal, () => {
      for (const tree of runningTests) tree.kill()
      process.exit(1)
    })
  }
}

/** Node has read the variable before this runs. The test's child processes must not inherit it. */
const UNSET_COVERAGE = 'data:text/javascript,delete process.env.NODE_V8_COVERAGE'

/**
 * @param {string} file
 * @param {Options} options
 * @returns {Promise<FileResult>}
 */
export async function runFile(file, options) {
  const result = newResult(file)
  const built = join('build', file.replace(/\.tsx?$/, '.js'))
  const end = await runNode([built], timeoutOf(file), options, parser => listen(parser, result))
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
const timeoutOf = file => (isLong(file) ? TIMEOUT_S.long : TIMEOUT_S.quick)

/**
 * @typedef {object} Exit of a process that ran tests
 * @property {number} ms
 * @property {number} cpuSeconds
 * @property {number | null} status
 * @property {NodeJS.Signals | null} signal
 * @property {string[]} left command lines of processes that it leaked
 * @property {import('tap-parser').FinalResults | undefined} summary
 * @property {string} errors text of its standard error output
 */

/**
 * Runs a script that writes TAP, and kills the processes that it leaks.
 * @param {string[]} script with its arguments
 * @param {number} defaultLimitS
 * @param {Options} options
 * @param {(parser: Parser) => void} listenTo
 * @returns {Promise<Exit>}
 */
export async function runNode(script, defaultLimitS, options, listenTo) {
  const { snapshot = false, coverage, echo = false, top = root, env = {}, nodeArgs = [] } = options
  const { limitS = defaultLimitS, graceMs = GRACE_MS } = options

  killTestsOnSignal()
  const started = performance.now()
  // A simulated cluster allocates too fast for the default young generation.
  const flags = ['--enable-source-maps', '--max-semi-space-size=64', ...nodeArgs]
  if (coverage) flags.push('--import', UNSET_COVERAGE)
  cpuSecondsOfExitedChildren() // resets the counter
  const child = spawn(process.execPath, [...flags, ...script], {
    cwd: top,
    detached: true, // a process group of its own: leaked processes can be found and killed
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
  const tree = new ProcessTree(/** @type {number} */ (child.pid))
  runningTests.add(tree)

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

  const poll = setInterval(() => tree.poll(), POLL_MS)
  const limits = [
    setTimeout(() => child.kill('SIGTERM'), limitS * 1000 + graceMs),
    setTimeout(() => tree.kill(), limitS * 1000 + 2 * graceMs),
  ]
  child.once('exit', () => (cpuSeconds = cpuSecondsOfExitedChildren()))
  const closed = once(child, 'close')
  const [status, signal] = await once(child, 'exit')
  clearInterval(poll)
  for (const timer of limits) clearTimeout(timer)
  // A leaked process that holds the output open would delay `close`, so kill those first.
  const left = await killLeaked(tree)
  // An undetected process may still hold the output open, hence the timeout.
  await Promise.race([closed, new Promise(resolve => setTimeout(resolve, GRACE_MS).unref())])
  child.stdout?.destroy()
  child.stderr?.destroy()
  runningTests.delete(tree)
  if (signal !== null || left.length > 0) removeCgroups(/** @type {number} */ (child.pid))
  const ms = performance.now() - started
  return { ms, cpuSeconds, status, signal, left, summary, errors: errors.trim() }
}

/**
 * @param {Exit} end
 * @param {boolean} hasFailed whether failed tests explain the exit status
 * @returns {string | undefined} undefined if there is no other problem
 */
export function problemOf({ ms, status, signal, left, summary }, hasFailed) {
  if (signal === null && left.length > 0) return `leaked processes: ${left.join(', ')}`
  if (hasFailed) return undefined
  if (signal) return `killed by ${signal} after ${Math.round(ms / 1000)} s`
  if (status !== 0 || !isComplete(summary)) return `exit status ${status}; ${problems(summary)}`
  return undefined
}

/**
 * Whether all planned tests have passed. The parser also calls a result not ok if commands under test wrote lines that look like TAP; tap's
 * own exit status says that nothing failed.
 * @param {import('tap-parser').FinalResults | undefined} summary
 */
function isComplete(summary) {
  if (!summary || summary.ok) return summary !== undefined
  return summary.failures.length === 0 && summary.count > 0 && summary.plan.end === summary.count
}

/**
 * Kills a test's remaining processes.
 * @param {ProcessTree} tree
 * @returns {Promise<string[]>} their command lines
 */
async function killLeaked(tree) {
  let left = tree.poll()
  for (let waited = 0; left.length > 0 && waited < LEAK_TIMEOUT_MS; waited += 100) {
    await sleep(100)
    left = tree.poll()
  }
  const commands = left.map(({ pid }) => commandOf(pid))
  tree.kill()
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
 * @param {string} reason
 */
export function fail(result, reason) {
  result.failed += 1
  result.reports.push(indent(reason))
}

/** @param {string} text */
export function indent(text) {
  return text.replace(/^(?=.)/gm, '  ')
}
