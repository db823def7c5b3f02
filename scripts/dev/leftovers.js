// Removes what killed tests leave behind: cgroups, and mounts below their temporary folder.

import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import { join } from 'node:path'

const CGROUP_ROOT = '/sys/fs/cgroup'

/**
 * Removes the cgroups of a test file that has ended: their names have its pid in them. A group that still has
 * processes stays.
 * @param {number} pid
 */
export function removeCgroups(pid) {
  const isOurs = new RegExp(`^(mesos|chaos)(_.*)?_${pid}(_|$)`)
  // Those of v2 are at the top, those of v1 below their controllers.
  for (const top of [CGROUP_ROOT, ...foldersIn(CGROUP_ROOT)]) {
    for (const folder of foldersIn(top)) {
      if (isOurs.test(folder.slice(top.length + 1))) removeTree(folder)
    }
  }
}

/** @param {string} folder */
function foldersIn(folder) {
  if (!existsSync(folder)) return []
  return readdirSync(folder, { withFileTypes: true })
    .filter(entry => entry.isDirectory())
    .map(({ name }) => join(folder, name))
}

/** @param {string} group */
function removeTree(group) {
  for (const inner of foldersIn(group)) removeTree(inner)
  try {
    rmdirSync(group)
  } catch {
    // EBUSY: it has processes; ENOENT: it was removed concurrently
  }
}

/**
 * Unmounts all below a folder. False if something is still mounted there: then the folder must not be removed, because files of
 * the host may be visible in it.
 * @param {string} folder
 */
export function unmountBelow(folder) {
  for (const path of mountsBelow(folder).reverse()) spawnSync('umount', ['--lazy', path])
  return mountsBelow(folder).length === 0
}

/** @param {string} folder */
function mountsBelow(folder) {
  return readFileSync('/proc/self/mounts', 'utf8')
    .split('\n')
    .map(line => unescapeOctal(line.split(' ')[1] ?? ''))
    .filter(path => path.startsWith(`${folder}/`))
}

/** The kernel writes spaces and the like as octal numbers. @param {string} path */
const unescapeOctal = path =>
  path.replace(/\\(\d{3})/g, (_, code) => String.fromCharCode(Number.parseInt(code, 8)))
