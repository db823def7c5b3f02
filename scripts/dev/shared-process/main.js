// Runs several compiled test files in one process: `node main.js FILE…`. Each file becomes a tap
// test, with the file's tests as subtests.

import { writeSync } from 'node:fs'
import { register } from 'node:module'
import { pathToFileURL } from 'node:url'
import { setFileTest } from './tap.js'

/** Redirects later imports of the package `name` to a file in this folder. @param {string} name @param {string} file */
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

/** The test that an uncaught error fails. @type {Pick<import('tap').Test, 'threw'>} */
let running = top
process.on('uncaughtException', error => running.threw(error))
// A warning about one file's garbage must not end up in the `process.stderr` that a later file captures.
process.removeAllListeners('warning')
process.on('warning', ({ name, message }) => void writeSync(2, `${name}: ${message}\n`))

for (const file of files) {
  await top.test(file, async t => {
    running = t
    setFileTest(t)
    await import(pathToFileURL(file).href)
  })
  running = top
}
