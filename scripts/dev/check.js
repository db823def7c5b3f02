// Static checks: types, lint and format, run concurrently.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { capture, root } from './run.js'

/** Node, the browser and the page's tests have different globals. */
const TYPE_PROJECTS = ['tsconfig.json', 'src/web/page/tsconfig.json', 'test/web/page/tsconfig.json']

/**
 * @typedef {object} Check
 * @property {string} name
 * @property {string} rerun the command that repeats this check alone
 * @property {string[]} command a program of node_modules/.bin and its arguments
 */

/** @type {Check[]} */
export const CHECKS = [
  ...TYPE_PROJECTS.filter(file => existsSync(join(root, file))).map(typeCheck),
  {
    name: 'lint',
    rerun: 'npx oxlint --type-aware',
    command: ['oxlint', '--type-aware', '--deny-warnings', '--format=unix'],
  },
  { name: 'format', rerun: 'npm run format', command: ['biome', 'format', '--max-diagnostics=5'] },
]

/**
 * @param {string} project
 * @returns {Check}
 */
function typeCheck(project) {
  // Incremental state makes the next run short.
  const buildInfo = `build/${project.replaceAll('/', '-')}.tsbuildinfo`
  return {
    name: `types (${project})`,
    rerun: `npx tsc -p ${project}`,
    command: ['tsc', '-p', project, '--incremental', '--tsBuildInfoFile', buildInfo],
  }
}

/**
 * Runs one check, prints its findings, and returns whether it passed.
 * @param {Check} check
 */
export async function runCheck({ name, rerun, command: [program = '', ...args] }) {
  const { status, output } = await capture(join('node_modules/.bin', program), args)
  const passed = status === 0
  process.stdout.write(
    passed ? `ok   ${name}\n` : `\n${output.trim()}\n\nFAIL ${name} (repeat with: ${rerun})\n`,
  )
  return passed
}

/** @returns {Promise<number>} the exit status */
export async function check() {
  const passed = await Promise.all(CHECKS.map(runCheck))
  return passed.every(Boolean) ? 0 : 1
}
