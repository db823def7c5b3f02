// Tracks the descendants of a process, including those that leave its process group, and their CPU
// time.

import { readdirSync, readFileSync } from 'node:fs'

/** proc(5) counts CPU time in hundredths of a second. */
const TICKS_PER_SECOND = 100

/**
 * @typedef {object} Entry
 * @property {number} pid
 * @property {number} parent
 * @property {number} group
 * @property {string} start the start time, because pids are reused
 */

/** @returns {Entry[]} all processes except zombies */
function processes() {
  return readdirSync('/proc')
    .filter(name => /^\d+$/.test(name))
    .flatMap(pid => {
      const [state, parent, group, ...more] = statOf(pid)
      if (state === undefined || state === 'Z' || state === 'X') return []
      const [start = ''] = more.slice(16)
      return [{ pid: Number(pid), parent: Number(parent), group: Number(group), start }]
    })
}

/**
 * The fields of a process after its command, which may hold any character: `state parent group …`.
 * @param {string} pid
 */
function statOf(pid) {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
    return stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  } catch {
    return [] // it has exited
  }
}

/** A process and its descendants. `poll` discovers a descendant only while its parent is alive. */
export class ProcessTree {
  #leader
  /** @type {Map<string, Entry>} members seen so far, by pid and start */
  #seen = new Map()

  /** @param {number} leader the pid of a process that leads a group of its own */
  constructor(leader) {
    this.#leader = leader
  }

  /** Discovers new members. @returns {Entry[]} the members that are alive */
  poll() {
    const all = processes()
    const pids = new Set(
      all
        .filter(it => it.group === this.#leader || this.#seen.has(keyOf(it)))
        .map(({ pid }) => pid),
    )
    for (let size = 0; size < pids.size; ) {
      size = pids.size
      for (const { pid, parent } of all) if (pids.has(parent)) pids.add(pid)
    }
    const members = all.filter(({ pid }) => pids.has(pid))
    for (const member of members) this.#seen.set(keyOf(member), member)
    return members
  }

  /** Kills all members, with their process groups. */
  kill() {
    for (const group of new Set(this.poll().map(({ group }) => group))) {
      if (group <= 1) continue // kill(2) takes -0 and -1 for many others
      try {
        process.kill(-group, 'SIGKILL')
      } catch {
        // ESRCH: the group is empty
      }
    }
  }
}

/** @param {Entry} entry */
function keyOf({ pid, start }) {
  return `${pid} ${start}`
}

/** @param {number} pid */
export function commandOf(pid) {
  try {
    return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ').trim()
  } catch {
    return ''
  }
}

let counted = 0

/**
 * CPU time, in seconds, of the children of this process that have exited since the last call, with their own
 * children as far as they waited for them. To be called at the `exit` event of each child.
 */
export function cpuSecondsOfExitedChildren() {
  const [children = 0, system = 0] = statOf('self').slice(13, 15).map(Number)
  const before = counted
  counted = children + system
  return (counted - before) / TICKS_PER_SECOND
}
