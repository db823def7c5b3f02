// Classifies test files. The rules use top folders, file names and imports, so that tests can move within their folder.

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { root } from './run.js'

/**
 * `npm run test:long` runs these files: many seeds and rounds, and slow tests with real processes.
 * @param {string} file
 */
export const isLong = file => /\.long\.test\.tsx?$/.test(file)

/**
 * `fairness` measures CPU shares, which concurrent tests would distort. `newest-node` runs tests
 * concurrently itself, and `install` builds twice, which could exceed the timeout beside others.
 * @param {string} file
 */
export const needsIdleMachine = file =>
  /\/(fairness|newest-node|install)\.long\.test\.ts$/.test(file)

/** @param {string} file */
export const usesBrowser = file =>
  file.startsWith('test/web/') &&
  [...withImports(file, 'test/').values()].some(text => /^import \{.*'playwright-core'/m.test(text))

/** Most tests in these folders start programs, or take long anyway. */
const SEPARATE = /^test\/(architecture|bench|chaos|conformance|examples|package|process)\//

/**
 * Whether the file may run in one process with others. A file that reads `process.argv` starts itself as a child process.
 * @param {string} file
 */
export const canShareProcess = file =>
  !SEPARATE.test(file) &&
  !isLong(file) &&
  !usesBrowser(file) &&
  !readFileSync(join(root, file), 'utf8').includes('process.argv')

/**
 * The sources of a file and of all that it imports, directly or not, by path.
 * @param {string} file
 * @param {string} [prefix] follow only imports whose paths start with this
 */
export function withImports(file, prefix = '') {
  /** @type {Map<string, string>} */
  const texts = new Map([[file, '']])
  for (const each of texts.keys()) {
    // An import inside a string may name a file that does not exist.
    const text = existsSync(join(root, each)) ? readFileSync(join(root, each), 'utf8') : ''
    texts.set(each, text)
    for (const [, specifier = ''] of text.matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+\.tsx?)'/g)) {
      const path = resolve('/', dirname(each), specifier).slice(1)
      if (path.startsWith(prefix) && !texts.has(path)) texts.set(path, '')
    }
  }
  return texts
}
