// Problems that any master or agent can have. Pure.

import { type Finding, note, wrong } from './finding.ts'
import type { Seen } from './look.ts'

const PROGRAM = /^mesos-ts-(\d+)\./
const MIN_FREE = 0.1

export type Kind = 'master' | 'agent'

export const isLoopback = (address: string): boolean =>
  /^(127\.|localhost(:|$)|\[?::1)/.test(address)

/** The finding for a server that does not answer. */
export function silentFinding(where: string, { silent }: Seen, kind: Kind): Finding | undefined {
  if (!silent) return undefined
  const start = `'systemctl start mesos-${kind}' there; 'journalctl -u mesos-${kind}' says why it ended`
  const todo = silent.isRefused
    ? `Start it: ${start}.`
    : 'Look whether its machine runs, its name is right, and a firewall lets its port through.'
  return wrong(where, `the ${kind} does not answer: ${silent.why}`, todo)
}

/** Different major versions are incompatible. `own`: the version of this command. */
export function versionFindings(
  where: string,
  version: string | undefined,
  own: string,
): readonly Finding[] {
  const major = PROGRAM.exec(version ?? '')?.[1]
  if (major === undefined) {
    const what =
      'another program answers there, or Apache Mesos itself, which speaks another protocol'
    return [wrong(where, what, 'Look at the address, or install this program there.')]
  }
  if (major === own.split('.')[0]) return []
  const what = `it has version ${version!.slice('mesos-ts-'.length)}, which does not fit to ${own} here`
  return [wrong(where, what, 'Install the same version everywhere; masters first.')]
}

export function diskFindings(where: string, { metrics }: Seen, kind: Kind): readonly Finding[] {
  const free = metrics?.['system/work_dir_free_bytes']
  const total = metrics?.['system/work_dir_total_bytes']
  if (typeof free !== 'number' || !total || free / total >= MIN_FREE) return []
  const what = `the disk with its --work_dir is full but for ${Math.round(free / 1e6)} MB`
  const todo =
    kind === 'agent'
      ? "Find large sandboxes: 'du -xsh WORK_DIR/slaves/*/frameworks/*/executors/*'; a shorter --gc_delay deletes those of ended tasks sooner, with their logs. WORK_DIR/volumes holds the data of services: delete nothing there."
      : "Free space there, but delete nothing in the work_dir, which holds the registry: without space the master ends. The metric 'log/size_bytes' says how much its log has."
  return [wrong(where, what, todo)]
}

/** Reports missing isolation: without cgroups, nothing limits the resources that a task uses. */
export function rightsFindings(where: string, { flags }: Seen): readonly Finding[] {
  const { launcher, isolation } = flags ?? {}
  if (launcher === 'posix') {
    const what = 'the agent has no control groups: tasks are held to nothing'
    return [note(where, what, 'Run it as root, on a machine that has them.')]
  }
  if (isolation === undefined || /cgroups\/(mem|all)/.test(isolation)) return []
  const what = 'tasks may use more memory than they asked for'
  const present = isolation.split(',').filter(Boolean)
  const missing = ['cgroups/cpu', 'cgroups/mem'].filter(name => !present.includes(name))
  // The cgroups isolators replace the posix ones, which only measure.
  const all = [...present.filter(name => !/^posix\/(cpu|mem)$/.test(name)), ...missing]
  const todo = `Add ${missing.join(' and ')} to its present isolators, and restart it: --isolation=${all.join(',')}`
  return [note(where, what, todo)]
}
