// Samples mutants and instruments the code. Stryker's instrumenter inserts all mutants together,
// each behind a switch, so one build serves all.

import { execFileSync } from 'node:child_process'
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { capture, Failure, root } from '../run.js'

/**
 * Mutated strings print nothing about the tests, and the type check already reports a `.` in place of
 * a `?.`.
 */
const EXCLUDED = ['StringLiteral', 'OptionalChaining']
/** Fields of errors and flags that only people read. */
const FOR_PEOPLE = new Set(['hint', 'cause', 'help', 'group', 'example', 'defaultText'])
const PLAIN = new Set(['StringLiteral', 'TemplateLiteral', 'Identifier'])
const LOGS = new Set(['trace', 'debug', 'info', 'warn', 'error', 'fatal'])
export const PAGE = 'src/web/'

/**
 * @typedef {object} StrykerMutant as the instrumenter has it
 * @property {string} id
 * @property {string} fileName
 * @property {string} mutatorName
 * @property {string} replacement
 * @property {string} [status] set if the mutant is ignored
 * @property {{ start: Place, end: Place }} location
 *
 * @typedef {{ line: number, column: number }} Place both from 0
 *
 * @typedef {object} Source
 * @property {string} name
 * @property {string} content
 * @property {boolean | { start: Place, end: Place }[]} mutate
 *
 * @typedef {{ instrument: (files: Source[], options: object) => Promise<{ files: Source[], mutants: StrykerMutant[] }> }} Instrumenter
 *
 * @typedef {{ id: string, file: string, what: string }} Mutant a mutant in the copies, with a line that describes it
 * @typedef {{ by: string, timedOut: boolean } | { reachedBy: string[] }} Verdict the test file that killed it, or those that did not
 */

/** @returns {Promise<Instrumenter>} */
export async function newInstrumenter() {
  const name = /** @type {string} */ ('@stryker-mutator/instrumenter')
  const { Instrumenter } = await import(name)
  const quiet = { isDebugEnabled: () => false, debug() {}, info() {}, warn() {} }
  return new Instrumenter(quiet)
}

/** @param {{ node: any }} path of Babel's tree */
function shouldIgnore({ node }) {
  if (onlyLogs(node)) return 'only logs'
  return isOnlyText(node) ? 'only text for people' : undefined
}

/** Whether nothing but lines in the log can show a mutant here. @param {any} node @returns {boolean} */
function onlyLogs(node) {
  switch (node?.type) {
    case 'CallExpression': {
      if (node.callee.type !== 'MemberExpression') return false
      const { object, property } = node.callee
      const holder = object.property?.name ?? object.property?.id?.name ?? object.name
      return holder === 'log' && LOGS.has(property.name)
    }
    case 'ExpressionStatement':
      return onlyLogs(node.expression)
    case 'BlockStatement':
      return node.body.length > 0 && node.body.every(onlyLogs)
    case 'ArrowFunctionExpression':
      return onlyLogs(node.body)
    case 'IfStatement':
      // A call in the condition may do more than decide about the log.
      return !node.alternate && onlyLogs(node.consequent) && !hasCall(node.test)
    default:
      return false
  }
}

/** @param {any} node @returns {boolean} */
function hasCall(node) {
  if (typeof node !== 'object' || node === null) return false
  if (/Call|Assignment|Update|Await/.test(node.type ?? '')) return true
  return Object.entries(node).some(([key, part]) => key !== 'loc' && hasCall(part))
}

/** Whether this is a text for people, in an object of its own. @param {any} node */
function isOnlyText(node) {
  if (node.type === 'ObjectProperty') return node.key.name === 'examples'
  if (node.type !== 'ObjectExpression' || node.properties.length === 0) return false
  return node.properties.every((/** @type {any} */ { key, value }) => {
    return FOR_PEOPLE.has(key?.name) && PLAIN.has(value?.type)
  })
}

const INSTRUMENT = { plugins: null, excludedMutations: EXCLUDED, ignorers: [{ shouldIgnore }] }

/**
 * Samples mutants at random, weighted by file length.
 * @param {Instrumenter} instrumenter
 * @param {string[]} files
 * @param {number} seed
 * @param {number} count
 * @returns {Promise<StrykerMutant[]>}
 */
export async function choose(instrumenter, files, seed, count) {
  const { SeededRandom } = await import(pathToFileURL(join(root, 'build/src/base/random.js')).href)
  const random = new SeededRandom(seed)
  const sources = files.map(name => ({ name, content: readFileSync(join(root, name), 'utf8') }))
  const length = sources.reduce((sum, { content }) => sum + content.length, 0)
  /** @type {Map<string, StrykerMutant[]>} those that are left to be chosen */
  const left = new Map()
  /** @type {StrykerMutant[]} */
  const chosen = []
  for (let tries = 0; chosen.length < count && tries < 20 * count; tries++) {
    let at = random.integer(length)
    const source = sources.find(({ content }) => (at -= content.length) < 0)
    if (!source) continue
    const { name, content } = source
    let mutants = left.get(name)
    if (!mutants) {
      const found = await instrumenter.instrument([{ name, content, mutate: true }], INSTRUMENT)
      mutants = found.mutants.filter(({ status }) => status === undefined)
      left.set(name, mutants)
    }
    if (mutants.length > 0) chosen.push(...mutants.splice(random.integer(mutants.length), 1))
  }
  return chosen
}

/**
 * The prelude of each instrumented file. In a test, or in a command that a test started, it reads the active mutant from
 * the copy's tmp/, and records there each mutant that is reached, once. A browser gets the active mutant inline.
 * @param {string} mutantId empty for none
 */
export const prelude = mutantId => `
if (!globalThis.__stryker__) {
  const fs = globalThis.process?.getBuiltinModule?.('node:fs')
  const place = new URL(import.meta.url).pathname
  const built = place.search(/[/](dist|build)[/]/)
  const top = built < 0 ? globalThis.process?.cwd() : place.slice(0, built)
  const attempt = work => { try { return work() } catch { return undefined } }
  const notes = new Proxy({}, {
    set(_, id, value, places) {
      attempt(() => fs.appendFileSync(top + '/tmp/reached', id + ' '))
      return Reflect.defineProperty(places, id, { value, writable: true, enumerable: true, configurable: true })
    },
  })
  globalThis.__stryker__ = {
    activeMutant: (fs ? attempt(() => fs.readFileSync(top + '/tmp/active', 'utf8')) : '${mutantId}') || undefined,
    mutantCoverage: { static: Object.create(notes), perTest: {} },
  }
}
`

/**
 * Copies the working tree and builds its modules there, with the mutants behind their switches.
 * @param {Instrumenter} instrumenter
 * @param {StrykerMutant[]} chosen
 * @param {string[]} copies
 */
export async function instrumentCopies(instrumenter, chosen, [copy = '', ...others]) {
  const names = [...new Set(chosen.map(({ fileName }) => fileName))]
  const { files, mutants } = await instrumenter.instrument(
    names.map(name => ({
      name,
      content: readFileSync(join(root, name), 'utf8'),
      mutate: chosen.filter(({ fileName }) => fileName === name).map(({ location }) => location),
    })),
    INSTRUMENT,
  )
  const pending = new Set(chosen.map(identityOf))
  const inserted = mutants
    .filter(mutant => pending.delete(identityOf(mutant)))
    .map(mutant => ({ id: mutant.id, file: mutant.fileName, what: describe(mutant) }))

  const listed = execFileSync('git', ['ls-files', '-z', '-co', '--exclude-standard'], { cwd: root })
  const working = listed
    .toString()
    .split('\0')
    .filter(file => file && existsSync(join(root, file)))
  for (const file of working) cpSync(join(root, file), join(copy, file), { recursive: true })
  symlinkSync(join(root, 'node_modules'), join(copy, 'node_modules'))
  mkdirSync(join(copy, 'tmp'))
  for (const { name, content } of files) writeFileSync(join(copy, name), prelude('') + content)
  await buildIn(copy, 'prebuild')
  for (const other of others)
    cpSync(copy, other, { recursive: true, force: true, verbatimSymlinks: true })
  const page = files.filter(({ name }) => name.startsWith(PAGE))
  return { inserted, changed: new Set(names), page }
}

/**
 * Builds the commands, with the mutants, in all copies.
 * @param {string[]} copies
 */
export async function buildCommands([copy = '', ...others]) {
  await buildIn(copy, 'build')
  for (const other of others) cpSync(join(copy, 'dist'), join(other, 'dist'), { recursive: true })
}

/**
 * @param {string} copy
 * @param {'prebuild' | 'build'} what
 */
async function buildIn(copy, what) {
  const code = `import('./scripts/dev/build.js').then(it => it.${what}())`
  const { status, output } = await capture(process.execPath, ['--eval', code], { cwd: copy })
  if (status !== 0) throw new Failure(`The copy with the mutants could not be built:\n${output}`)
}

/** @param {StrykerMutant} mutant */
function identityOf({ fileName, location, mutatorName, replacement }) {
  return JSON.stringify([fileName, location, mutatorName, replacement])
}

/** @param {StrykerMutant} mutant */
function describe({ fileName, location: { start, end }, replacement }) {
  const lines = readFileSync(join(root, fileName), 'utf8')
    .split('\n')
    .slice(start.line, end.line + 1)
  lines.push((lines.pop() ?? '').slice(0, end.column))
  const original = lines.join('\n').slice(start.column)
  const short = (/** @type {string} */ text) => {
    const line = text.replace(/\s+/g, ' ')
    return line.length > 70 ? `${line.slice(0, 50)} … ${line.slice(-15)}` : line
  }
  return `${fileName}:${start.line + 1}: ${short(original)}  →  ${short(replacement) || 'nothing'}`
}
