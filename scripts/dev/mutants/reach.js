// Which test files may notice a mistake in a module, as far as their sources say.

import { existsSync, readFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { root } from '../run.js'
import { PAGE } from './instrument.js'

/** Tests that look at sources, and run none. */
const OF_SOURCES = /^test\/(tidy|bench\/|log\/planted)/
/** The tests that build the page and run it in a browser, which cannot note the places that it reaches. */
const IN_BROWSER = /^test\/web\/[^/]+$/

/** @param {string} file */
export const isInBrowser = file => IN_BROWSER.test(file)

/**
 * The texts of a file and of all that it imports, directly or through others, by their paths.
 * @param {string} file
 */
function textsOf(file) {
  /** @type {Map<string, string>} */
  const texts = new Map([[file, '']])
  for (const each of texts.keys()) {
    // A test of sources may have imports in its examples.
    const text = existsSync(join(root, each)) ? readFileSync(join(root, each), 'utf8') : ''
    texts.set(each, text)
    for (const [, specifier = ''] of text.matchAll(/(?:from|import)\s*\(?\s*'(\.[^']+\.tsx?)'/g)) {
      const path = resolve('/', dirname(each), specifier).slice(1)
      if (!texts.has(path)) texts.set(path, '')
    }
  }
  return texts
}

/**
 * Whether a test file starts the built commands, or shows the page in a browser.
 * @param {string} file
 */
export function needsBuild(file) {
  const isBuilt = ([path = '', text = '']) => path.startsWith('test/') && /['/]dist\b/.test(text)
  return isInBrowser(file) || [...textsOf(file)].some(isBuilt)
}

/**
 * Whether a test file imports one of these modules, directly or through others, names a folder that has one, or starts
 * commands.
 * @param {string} file
 * @param {Set<string>} modules
 */
export function mayNotice(file, modules) {
  if (OF_SOURCES.test(file)) return false
  const texts = textsOf(file)
  if ([...texts.keys()].some(path => modules.has(path))) return true
  const folders = [...texts.values()].flatMap(text => [...text.matchAll(/'(src\/[^'.]+)'/g)])
  if (folders.some(([, folder]) => [...modules].some(module => module.startsWith(`${folder}/`))))
    return true
  return needsBuild(file) && [...modules].some(module => !module.startsWith(PAGE))
}
