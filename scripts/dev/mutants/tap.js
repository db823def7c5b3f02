// Replaces tap in worker.js: collects a file's tests instead of running them. A failed assertion
// aborts its test.

import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { match, same, strict } from 'tcompare'

/**
 * @typedef {(t: Test) => unknown} Body
 * @typedef {{ skip?: string | boolean }} Options
 * @typedef {{ body: Body, isSkipped: boolean }} Collected
 */

/** @type {Collected[]} the tests of the files that were imported */
export const collected = []

/** Code under test may catch an error that an assertion throws: the first one is kept. @type {Error | undefined} */
let failure

/** @param {string} assertion */
function fail(assertion) {
  const error = new Error(`failed: ${assertion}`)
  failure ??= error
  throw error
}

/**
 * @param {Options | Body} first
 * @param {Body} [second]
 * @returns {Collected}
 */
function readTest(first, second) {
  if (typeof first === 'function') return { body: first, isSkipped: false }
  return { body: second ?? (() => {}), isSkipped: Boolean(first.skip) }
}

class Test {
  /** @type {(() => unknown)[]} */
  #teardowns = []
  #dir = ''
  /** @type {() => void} */
  end = () => {}
  /** For a test that returns no promise: it calls `end`. @type {Promise<void>} */
  ended = new Promise(resolve => (this.end = resolve))
  /** @type {Promise<unknown>} the tests inside this one run one after the other */
  inner = Promise.resolve()

  /**
   * @param {string} _name
   * @param {Options | Body} first
   * @param {Body} [second]
   */
  test(_name, first, second) {
    const { body, isSkipped } = readTest(first, second)
    if (!isSkipped) this.inner = this.inner.then(() => run(body))
    return this.inner
  }

  /** @param {unknown} a @param {unknown} b */
  equal = (a, b) => void (a === b || Object.is(a, b) || fail('equal'))
  /** @param {unknown} a @param {unknown} b */
  not = (a, b) => void (a !== b || fail('not'))
  /** @param {unknown} a */
  ok = a => void (a || fail('ok'))
  /** @param {unknown} a */
  notOk = a => void (!a || fail('notOk'))
  /** @param {unknown} a @param {unknown} b */
  same = (a, b) => void (same(a, b).match || fail('same'))
  /** @param {unknown} a @param {unknown} b */
  notSame = (a, b) => void (!same(a, b).match || fail('notSame'))
  /** @param {unknown} a @param {unknown} b */
  strictSame = (a, b) => void (strict(a, b).match || fail('strictSame'))
  /** @param {unknown} a @param {unknown} b */
  match = (a, b) => void (match(a, b).match || fail('match'))
  /** @param {unknown} a @param {unknown} b */
  notMatch = (a, b) => void (!match(a, b).match || fail('notMatch'))
  /** @param {unknown} a @param {string | (new (...args: any[]) => unknown)} b */
  type = (a, b) => void ((typeof b === 'string' ? typeof a === b : a instanceof b) || fail('type'))
  fail = () => fail('fail')
  pass() {}
  comment() {}
  setTimeout() {}

  /** @param {() => unknown} work @param {unknown} [expected] */
  throws(work, expected) {
    try {
      work()
    } catch (error) {
      return matchError(error, expected)
    }
    return fail('throws')
  }

  /** @param {() => unknown} work */
  doesNotThrow = work => void work()

  /** @param {Promise<unknown> | (() => unknown)} work @param {unknown} [expected] */
  async rejects(work, expected) {
    try {
      await (typeof work === 'function' ? work() : work)
    } catch (error) {
      return matchError(error, expected)
    }
    return fail('rejects')
  }

  /** @param {Promise<unknown> | (() => unknown)} work */
  resolves = async work => void (await (typeof work === 'function' ? work() : work))

  /** @param {() => unknown} work */
  teardown = work => void this.#teardowns.unshift(work)

  async tearDown() {
    for (const work of this.#teardowns) await work()
  }

  /** @param {Record<string, unknown>} [files] */
  testdir(files) {
    if (!this.#dir) {
      const dir = mkdtempSync(join(tmpdir(), 'test-'))
      this.#dir = dir
      this.#teardowns.push(() => rmSync(dir, { recursive: true, force: true }))
    }
    if (files) write(this.#dir, files)
    return this.#dir
  }

  get testdirName() {
    return this.testdir()
  }

  /** @param {string} type @param {string} content */
  fixture = (type, content) => (type === 'symlink' ? { [LINK]: content } : content)

  /** @param {any} object @param {string} method */
  capture(object, method, replacement = object[method]) {
    const original = Object.getOwnPropertyDescriptor(object, method)
    /** @type {{ args: unknown[], returned: unknown }[]} */
    const calls = []
    object[method] = (/** @type {unknown[]} */ ...args) => {
      const call = { args, returned: undefined }
      calls.push(call)
      return (call.returned = replacement.apply(object, args))
    }
    this.teardown(() => {
      if (original) Object.defineProperty(object, method, original)
      else delete object[method]
    })
    return () => calls.splice(0)
  }
}

const LINK = Symbol('link')

/** @param {unknown} content @returns {content is { [LINK]: string }} */
const isLink = content => typeof content === 'object' && content !== null && LINK in content

/** @param {any} error @param {unknown} expected the text of an assertion, or what the error is to match */
function matchError(error, expected) {
  if (expected === undefined || typeof expected === 'string') return error
  if (!match(expected instanceof RegExp ? error?.message : error, expected).match)
    fail('other error')
  return error
}

/** @param {string} dir @param {Record<string, unknown>} files */
function write(dir, files) {
  for (const [name, content] of Object.entries(files)) {
    const path = join(dir, name)
    if (typeof content === 'string' || content instanceof Uint8Array) writeFileSync(path, content)
    else if (isLink(content)) symlinkSync(content[LINK], path)
    else {
      mkdirSync(path, { recursive: true })
      write(path, /** @type {Record<string, unknown>} */ (content))
    }
  }
}

/** @param {Body} body */
async function run(body) {
  const t = new Test()
  try {
    const result = body(t)
    await (result instanceof Promise ? result : t.ended)
    await t.inner
  } finally {
    await t.tearDown()
  }
}

/** @param {Body} body @returns {Promise<boolean>} whether it passes */
export async function passes(body) {
  failure = undefined
  try {
    await run(body)
  } catch {
    return false
  }
  return failure === undefined
}

/** The object that files import. Assertions at a file's top are left to tap itself. */
const top = new Proxy(new Test(), {
  get: (_, name) => {
    if (name !== 'test') return () => {}
    return (/** @type {[string, Options | Body, Body?]} */ ...[, first, second]) => {
      collected.push(readTest(first, second))
      return Promise.resolve()
    }
  },
})

// oxlint-disable-next-line no-default-export -- tests import tap this way
export { top as default }
