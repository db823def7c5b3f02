// Finds the test files that may kill a mutant in a module, by static analysis.

import { usesBrowser, withImports } from '../test-kinds.js'
import { PAGE } from './instrument.js'

/** Tests that read sources without running them. */
const OF_SOURCES = /^test\/(architecture\/|bench\/|log\/.*(planted|injected))/
/**
 * Whether a test file starts the built commands, or shows the page in a browser.
 * @param {string} file
 */
export function needsBuild(file) {
  const isBuilt = ([path = '', text = '']) => path.startsWith('test/') && /['/]dist\b/.test(text)
  return usesBrowser(file) || [...withImports(file)].some(isBuilt)
}

/**
 * Whether a test file imports one of these modules, directly or through others, names a folder that has one, or starts
 * commands.
 * @param {string} file
 * @param {Set<string>} modules
 */
export function mayKill(file, modules) {
  if (OF_SOURCES.test(file)) return false
  const texts = withImports(file)
  if ([...texts.keys()].some(path => modules.has(path))) return true
  const folders = [...texts.values()].flatMap(text => [...text.matchAll(/'(src\/[^'.]+)'/g)])
  if (folders.some(([, folder]) => [...modules].some(module => module.startsWith(`${folder}/`))))
    return true
  return needsBuild(file) && [...modules].some(module => !module.startsWith(PAGE))
}
