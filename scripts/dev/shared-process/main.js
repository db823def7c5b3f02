// Runs several test files in one process: `node main.js FILE…`, with the paths of built files. Each file is a test of tap's whose
// parts are the tests of that file.

import { register } from 'node:module'
import { pathToFileURL } from 'node:url'
import { standFor } from './tap.js'

/** From now on, whoever imports the package `name` gets a file of this folder. @param {string} name @param {string} file */
function replace(name, file) {
  const url = JSON.stringify(new URL(file, import.meta.url).href)
  const hook = `export const resolve = (name, context, next) =>
    name === '${name}' ? { url: ${url}, shortCircuit: true } : next(name, context)`
  register(`data:text/javascript,${encodeURIComponent(hook)}`)
}

// tap names folders after the arguments that it finds.
const files = process.argv.splice(2)
replace('async-hook-domain', './domain.js')
const { default: top } = await import('tap')
replace('tap', './tap.js')

/** The test that fails by an error which nobody catches or awaits. @type {Pick<import('tap').Test, 'threw'>} */
let running = top
process.on('uncaughtException', error => running.threw(error))

for (const file of files) {
  await top.test(file, async t => {
    running = t
    standFor(t)
    await import(pathToFileURL(file).href)
  })
  running = top
}
