// The control groups of this agent's containers, as directories and files of the kernel.
//
//   v1: <hierarchy>/<controller>/<root>/<container id>     one group for each controller, and always one for freezer
//   v2: <hierarchy>/<root>/<container id>/leaf             one group, whose processes are in its leaf
//
// The groups of a program that joins a container are inside of the container's: <container id>/<name>, in v2 beside the leaf.
//
// This layout is Mesos'. In v2 limits are set above the leaf, because a group that enables controllers for its children ("hands them down")
// may have no processes.

import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmdirSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import { messageOf, UserError } from '../../../../base/errors.ts'
import type { Cgroup, Cgroups } from '../../spec/cgroups.ts'
import { KeptFiles } from './kept-files.ts'
import { JOINED } from '../../spec/processes.ts'

/** In v1, the controller whose group lists and stops all processes of a container. */
const FREEZER = 'freezer'
const CPUSET = 'cpuset'
/** Group for the processes that were in a group before it handed down controllers. */
const FIRST = 'init'
const CPUSET_FILES = ['cpuset.cpus', 'cpuset.mems']

export interface CgroupTreeOptions {
  /** `--cgroups_hierarchy`. */
  readonly hierarchy: string
  /** `--cgroups_root`. */
  readonly root: string
}

export class CgroupTree implements Cgroups {
  readonly #kept = new KeptFiles()
  readonly version: 1 | 2
  readonly #hierarchy: string
  readonly #root: string

  private constructor({ hierarchy, root }: CgroupTreeOptions) {
    this.#hierarchy = hierarchy
    this.#root = root
    this.version = existsSync(`${hierarchy}/cgroup.controllers`) ? 2 : 1
  }

  /** Throws a `UserError` where there are no control groups that this process may use. */
  static open(options: CgroupTreeOptions): CgroupTree {
    const why = whyNoCgroups(options.hierarchy)
    if (why !== undefined) {
      throw new UserError('not_permitted', `Control groups cannot be used: ${why}.`, {
        hint: "Run the agent as root on a machine with control groups, name another '--cgroups_hierarchy', or use '--launcher=posix'.",
      })
    }
    return new CgroupTree(options)
  }

  has(controller: string): boolean {
    if (this.version === 1) return existsSync(`${this.#hierarchy}/${controller}/tasks`)
    return this.#read(`${this.#hierarchy}/cgroup.controllers`)
      .trim()
      .split(' ')
      .includes(controller)
  }

  of(containerId: string, controller: string): Cgroup {
    const directory = this.#directory(controller, containerId)
    return {
      write: (file, value) => this.#write(`${directory}/${file}`, value),
      read: file => this.#read(`${directory}/${file}`),
      measure: file => this.#kept.read(containerId, `${directory}/${file}`),
    }
  }

  /** The directories of a container's groups. All its processes are in the first one, or below it. */
  directories(containerId: string, controllers: readonly string[]): string[] {
    if (this.version === 2) return [this.#directory('', containerId)]
    return this.#of(controllers).map(controller => this.#directory(controller, containerId))
  }

  /** The files to which a process writes `0` to enter the container's groups. */
  doors(containerId: string, controllers: readonly string[]): string[] {
    if (this.version === 2) return [`${this.#directory('', containerId)}/leaf/cgroup.procs`]
    // Not `cgroup.procs`: to move all threads of a process, the kernel takes a lock that waits for every fork on the machine, which
    // takes milliseconds. A shell has one thread, which can move itself through `tasks` without that lock.
    return this.#of(controllers).map(name => `${this.#directory(name, containerId)}/tasks`)
  }

  /** Makes the groups of a container. */
  create(containerId: string, controllers: readonly string[]): void {
    if (this.version === 2) {
      const directory = this.#directory('', containerId)
      this.#make(directory, () => mkdirSync(this.#parent(''), { recursive: true }))
      // The parent group may lack controllers. Another agent with the same root may have created it with fewer controllers, and a
      // container's group hands down none until a program joins the container.
      const above = dirname(directory)
      if (!this.#hasAll(above, controllers)) this.#handDown(controllers, above)
      return mkdirSync(`${directory}/leaf`)
    }
    const made = new Set<number>()
    for (const controller of this.#of(controllers)) {
      const parent = this.#parent(controller)
      const directory = this.#directory(controller, containerId)
      this.#make(directory, () => this.#makeRoot(controller, parent), made)
      made.add(statSync(directory).dev)
      if (controller === CPUSET) this.#inherit(dirname(directory), directory)
    }
  }

  /** Ids of a container's processes, as the machine numbers them. */
  members(containerId: string): number[] {
    const pids: number[] = []
    for (const directory of below(this.#home(containerId))) {
      const text = this.#try(() => this.#read(`${directory}/cgroup.procs`)) ?? ''
      for (const line of text.split('\n')) if (line !== '') pids.push(Number(line))
    }
    return pids
  }

  /**
   * Kills all processes of a container, however fast they fork. A process that is inside of a system call may end only when the call
   * returns.
   */
  kill(containerId: string): void {
    const home = this.#home(containerId)
    if (
      this.version === 2 &&
      this.#try(() => this.#write(`${home}/cgroup.kill`, '1')) !== undefined
    )
      return
    const freeze = (isFrozen: boolean): void => {
      this.#try(() =>
        this.version === 2
          ? this.#write(`${home}/cgroup.freeze`, isFrozen ? '1' : '0')
          : this.#write(`${home}/freezer.state`, isFrozen ? 'FROZEN' : 'THAWED'),
      )
    }
    // Frozen processes cannot fork, so none escapes between listing and killing.
    freeze(true)
    for (const pid of this.members(containerId)) this.#try(() => process.kill(pid, 'SIGKILL'))
    freeze(false)
  }

  /** Removes a container's groups, with the groups inside them. False: processes are still in them. */
  remove(containerId: string, controllers: readonly string[]): boolean {
    this.#kept.drop(containerId)
    const left = this.directories(containerId, controllers).filter(group => !removeGroup(group))
    return left.length === 0
  }

  /** The directories of `--cgroups_root`, which all agents with the same root share. */
  roots(controllers: readonly string[]): string[] {
    const all = this.version === 2 ? [''] : this.#of(controllers)
    return all.map(controller => this.#parent(controller))
  }

  #of(controllers: readonly string[]): string[] {
    return [FREEZER, ...controllers.filter(name => name !== FREEZER)]
  }

  #home(containerId: string): string {
    return this.#directory(FREEZER, containerId)
  }

  #parent(controller: string): string {
    const top = this.version === 2 ? this.#hierarchy : `${this.#hierarchy}/${controller}`
    return `${top}/${this.#root}`
  }

  #directory(controller: string, containerId: string): string {
    return `${this.#parent(controller)}/${groupOf(containerId)}`
  }

  /**
   * Makes a container's directory, and the one above if that is missing: the guard of another agent may remove it at any time. An old group
   * of the same name is removed, since it has limits and counts of its own. `made`: device numbers of the hierarchies that already have the
   * new group; several controllers may share one hierarchy.
   */
  #make(directory: string, makeParent: () => void, made: ReadonlySet<number> = new Set()): void {
    for (let tries = 0; ; tries++) {
      const code = codeOf(() => mkdirSync(directory))
      if (code === undefined) return
      if (code === 'EEXIST' && made.has(statSync(directory).dev)) return
      if (code === 'EEXIST' && tries < 3 && removeGroup(directory)) continue
      if (code !== 'ENOENT' || tries === 3) throw new Error(`${code}, mkdir '${directory}'`)
      makeParent()
    }
  }

  #makeRoot(controller: string, parent: string): void {
    const top = `${this.#hierarchy}/${controller}`
    mkdirSync(parent, { recursive: true })
    if (controller !== CPUSET) return
    let above = top
    for (const name of this.#root.split('/')) {
      this.#inherit(above, `${above}/${name}`)
      above = `${above}/${name}`
    }
  }

  #hasAll(group: string, controllers: readonly string[]): boolean {
    if (controllers.length === 0) return true
    const there = this.#read(`${group}/cgroup.subtree_control`).trim().split(' ')
    return controllers.every(name => there.includes(name))
  }

  /** Makes controllers available in the groups inside of `group`: every group from the top of the hierarchy has to hand them down. */
  #handDown(controllers: readonly string[], group: string): void {
    let at = this.#hierarchy
    const wanted = controllers.map(name => `+${name}`).join(' ')
    for (const name of group.slice(at.length).split('/')) {
      if (name !== '') at = `${at}/${name}`
      // A group that systemd has made already hands down the needed controllers, and only systemd may change that.
      if (this.#hasAll(at, controllers)) continue
      const hand = (): true => this.#write(`${at}/cgroup.subtree_control`, wanted)
      if (codeOf(hand) === undefined) continue
      this.#clear(at)
      hand()
    }
  }

  /**
   * Moves all processes of the agent's own group into a child group, because a group with processes cannot hand down controllers (except
   * for the machine's root group). This is needed in a container, and in a service with `Delegate=yes`; there the group belongs to the
   * agent alone.
   */
  #clear(group: string): void {
    const own = /^0::(.*)$/m.exec(this.#read('/proc/self/cgroup'))?.[1]
    if (own === undefined || `${this.#hierarchy}${own}`.replace(/\/$/, '') !== group) return
    mkdirSync(`${group}/${FIRST}`, { recursive: true })
    for (const pid of this.#read(`${group}/cgroup.procs`).split('\n').filter(Boolean)) {
      // The process may have ended.
      this.#try(() => this.#write(`${group}/${FIRST}/cgroup.procs`, pid))
    }
  }

  /** A new cpuset of v1 has no processors and no memory nodes, and accepts no process without them. So they are copied from the parent group. */
  #inherit(parent: string, child: string): void {
    for (const file of CPUSET_FILES) {
      if (this.#read(`${child}/${file}`).trim() !== '') continue
      this.#write(`${child}/${file}`, this.#read(`${parent}/${file}`).trim())
    }
  }

  #write(path: string, value: string): true {
    // 'r+' creates no file: if it does not exist, the kernel does not support it, and that is an error.
    writeFileSync(path, value, { flag: 'r+' })
    return true
  }

  #read(path: string): string {
    return readFileSync(path, 'utf8')
  }

  #try<T>(act: () => T): T | undefined {
    try {
      return act()
    } catch {
      return undefined
    }
  }
}

/** Path of a container's group: a program that joins a container has its group inside of the container's. */
function groupOf(containerId: string): string {
  return containerId.replaceAll(JOINED, '/')
}

/** Why this process cannot make control groups in a hierarchy; undefined if it can. */
export function whyNoCgroups(hierarchy: string): string | undefined {
  const isUnified = existsSync(`${hierarchy}/cgroup.controllers`)
  const home = isUnified ? hierarchy : `${hierarchy}/${FREEZER}`
  if (!isUnified && !existsSync(`${home}/tasks`)) {
    return `neither cgroup v2 nor a freezer of cgroup v1 is mounted at '${hierarchy}'`
  }
  if (process.geteuid?.() !== 0) return 'this process does not run as root'
  // The mount may be read-only, or the number of groups limited.
  const trial = `${home}/mesos-trial-${process.pid}`
  try {
    mkdirSync(trial)
    rmdirSync(trial)
    return undefined
  } catch (error) {
    return `no group can be made: ${messageOf(error)}`
  }
}

function removeGroup(directory: string): boolean {
  const code = codeOf(() => rmdirSync(directory))
  if (code === undefined || code === 'ENOENT') return true
  for (const inside of below(directory).toReversed()) codeOf(() => rmdirSync(inside))
  return !existsSync(directory)
}

/** A directory and all directories inside it; each one comes after the one that contains it. */
function below(directory: string): string[] {
  let entries: string[] = []
  try {
    entries = readdirSync(directory, { withFileTypes: true })
      .filter(entry => entry.isDirectory())
      .map(({ name }) => name)
  } catch {
    return [directory]
  }
  return [directory, ...entries.flatMap(name => below(`${directory}/${name}`))]
}

function codeOf(act: () => void): string | undefined {
  try {
    act()
    return undefined
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? 'unknown'
  }
}
