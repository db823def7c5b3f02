// Runs many small test files in one process. Starting Node and importing tap and the modules takes longer than most of their tests.

import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { fail, indent, listen, newResult, problemOf, runNode } from '../test-file.js'
import { canShareProcess } from '../test-kinds.js'

/**
 * @typedef {import('../test-file.js').FileResult} FileResult
 * @typedef {import('../test-file.js').Options} Options
 */

const MAX_FILES = 20
/** For all files of a process. */
const TIMEOUT_S = 600
const MAIN = fileURLToPath(new URL('./main.js', import.meta.url))

/**
 * @param {string[]} files
 * @returns {string[][]} files that run in one process; files that need one of their own are alone
 */
export function groupsOf(files) {
  /** @type {string[][]} */
  const groups = []
  /** @type {Map<string, string[]>} the group of each folder that still has room */
  const open = new Map()
  for (const file of files) {
    const folder = /^test\/[^/]+\//.exec(file)?.[0]
    if (!folder || !canShareProcess(file)) {
      groups.push([file])
      continue
    }
    let group = open.get(folder)
    if (!group || group.length === MAX_FILES) {
      group = []
      open.set(folder, group)
      groups.push(group)
    }
    group.push(file)
  }
  return groups
}

/**
 * @param {string[]} files
 * @param {Options} options
 * @returns {Promise<FileResult[]>}
 */
export async function runInSharedProcess(files, options) {
  /** @type {Map<string, FileResult>} */
  const results = new Map()
  const built = files.map(file => join('build', file.replace(/\.tsx?$/, '.js')))
  let startedAt = performance.now()
  const end = await runNode([MAIN, ...built], TIMEOUT_S, options, parser => {
    parser.on('child', inner => {
      const result = newResult(files[built.indexOf(inner.name)] ?? inner.name)
      results.set(result.file, result)
      listen(inner, result)
      inner.on('complete', () => {
        result.ms = performance.now() - startedAt
        startedAt = performance.now()
      })
    })
  })
  const all = files.map(file => results.get(file) ?? newResult(file))
  for (const result of all) {
    if (result.passed + result.failed + result.skipped.length === 0) fail(result, 'ran no test')
  }
  // The process may have exited or hung in the file that started last.
  const last = [...results.values()].at(-1) ?? all[0]
  const problem = problemOf(
    end,
    all.some(({ failed }) => failed > 0),
  )
  if (last && problem) fail(last, problem)
  if (last && end.errors && all.some(({ failed }) => failed > 0))
    last.reports.push(indent(end.errors))
  return all
}
