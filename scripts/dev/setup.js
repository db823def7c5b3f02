// Installs and builds a clone, as far as it is out of date.

import { lstatSync, mkdirSync, readFileSync, readlinkSync, rmSync, symlinkSync } from 'node:fs'
import { join } from 'node:path'
import { Failure, root, run } from './run.js'

/**
 * @typedef {object} LockedPackage
 * @property {string} [version]
 * @property {boolean} [optional]
 */

/**
 * @param {{ build?: boolean | 'always' }} [options] `build`: false skips it, 'always' does it even when nothing changed
 */
export async function setup({ build = true } = {}) {
  checkNode()
  if (!installed()) {
    process.stderr.write('Installing packages (npm ci)…\n')
    // Without scripts: no dependency needs its own, and this package's would build it, which comes next.
    const status = await run('npm', ['ci', '--no-audit', '--no-fund', '--ignore-scripts'])
    if (status !== 0) {
      throw new Failure(
        `npm ci failed with status ${status}; its messages are above. It needs a package registry, and a ` +
          'package-lock.json that agrees with package.json.',
      )
    }
  }
  if (build === false) return
  const builder = await import('./build.js')
  if (build === 'always' || !builder.isCurrent()) await builder.build()
  linkBins()
}

function checkNode() {
  const [major = 0, minor = 0] = process.versions.node.split('.').map(Number)
  if (major > 20 || (major === 20 && minor >= 15)) return
  throw new Failure(`This is Node ${process.versions.node}; mesos-ts needs 20.15 or newer.`)
}

/**
 * Whether node_modules matches package-lock.json. npm records what it installed in
 * node_modules/.package-lock.json, so the two are compared by content: file times mean nothing after a checkout.
 */
function installed() {
  const locked = packagesOf('package-lock.json')
  const present = packagesOf('node_modules/.package-lock.json')
  if (!locked)
    throw new Failure(
      'package-lock.json is missing or damaged: restore it (git checkout package-lock.json).',
    )
  if (!present) return false
  return Object.entries(locked).every(
    ([path, { version, optional }]) =>
      path === '' || present[path]?.version === version || (optional && !present[path]),
  )
}

/**
 * @param {string} file
 * @returns {Record<string, LockedPackage> | undefined}
 */
function packagesOf(file) {
  try {
    return JSON.parse(readFileSync(join(root, file), 'utf8')).packages
  } catch {
    return undefined
  }
}

/**
 * Links the package's own commands into node_modules/.bin, which the README puts on the PATH. npm links only the
 * commands of dependencies.
 */
function linkBins() {
  /** @type {Record<string, string>} */
  const bins = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')).bin
  const folder = join(root, 'node_modules/.bin')
  mkdirSync(folder, { recursive: true })
  for (const [name, file] of Object.entries(bins)) {
    const link = join(folder, name)
    const target = join('..', '..', file)
    if (linkTarget(link) === target) continue
    rmSync(link, { force: true })
    symlinkSync(target, link)
  }
}

/** @param {string} path */
function linkTarget(path) {
  return lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()
    ? readlinkSync(path)
    : undefined
}
