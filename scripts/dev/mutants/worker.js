// Runs single tests of built files, on request of single-tests.js. The process is reused for many mutants, because importing a test file
// takes longer than most of its tests. An error that no test awaits ends the process, as it would end the test file.

import { register } from 'node:module'
import { pathToFileURL } from 'node:url'
import { collected, passes } from './tap.js'

/**
 * @typedef {{ file: string, index?: number, mutant: string }} Request without index: only import the file
 * @typedef {{ passed: boolean, ms: number, count: number, reached: string[] }} Answer count: of the file's tests
 */

const TEST = 'test'
const places = { static: {}, perTest: /** @type {Record<string, object>} */ ({}) }
/** The object that Stryker's switches read and write. */
const switches = {
  activeMutant: process.env['MUTANTS_ACTIVE'] || undefined,
  currentTestId: /** @type {string | undefined} */ (undefined),
  mutantCoverage: places,
}
Object.assign(globalThis, { __stryker__: switches })

const tap = JSON.stringify(new URL('./tap.js', import.meta.url).href)
const hook = `export const resolve = (name, context, next) =>
  name === 'tap' ? { url: ${tap}, shortCircuit: true } : next(name, context)`
register(`data:text/javascript,${encodeURIComponent(hook)}`)

/** @type {Map<string, import('./tap.js').Collected[]>} */
const files = new Map()

/** @param {string} file */
async function load(file) {
  const known = files.get(file)
  if (known) return known
  collected.length = 0
  await import(pathToFileURL(`build/${file.replace(/\.tsx?$/, '.js')}`).href)
  const tests = [...collected]
  files.set(file, tests)
  return tests
}

/** @param {Request} request */
async function answer({ file, index, mutant }) {
  const tests = await load(file)
  const test = tests[index ?? -1]
  switches.activeMutant = mutant || undefined
  switches.currentTestId = test && TEST
  places.perTest = {}
  const started = performance.now()
  const passed = !test || test.isSkipped || (await passes(test.body))
  await new Promise(resolve => setImmediate(resolve)) // errors that nobody awaits come first
  const reached = Object.keys(test ? (places.perTest[TEST] ?? {}) : places.static)
  const ms = performance.now() - started
  process.send?.({ passed, ms, count: tests.length, reached })
}

process.on('message', request => void answer(/** @type {Request} */ (request)))
process.once('disconnect', () => process.exit())
