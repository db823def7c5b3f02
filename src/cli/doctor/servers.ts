// Problems that any master or agent can have. Pure.

import { type Finding, note, problem } from './finding.ts'
import type { Probe } from './probe.ts'

const VERSION_TAG = /^mesos-ts-(\d+)\./
const MIN_FREE = 0.1

export type Kind = 'master' | 'agent'

export const isLoopback = (address: string): boolean =>
  /^(127\.|localhost(:|$)|\[?::1)/.test(address)

/** The finding for a server that does not respond. */
export function noResponseFinding(
  where: string,
  { failure }: Probe,
  kind: Kind,
): Finding | undefined {
  if (!failure) return undefined
  const start = `run 'systemctl start mesos-${kind}' on its machine; 'journalctl -u mesos-${kind}' shows why it exited`
  const todo = failure.isRefused
    ? `Start it: ${start}.`
    : 'Check that its machine is up, its host name is correct, and no firewall blocks its port.'
  return problem(where, `the ${kind} does not respond: ${failure.why}`, todo)
}

/** Different major versions are incompatible. `localVersion`: the version of this command. */
export function versionFindings(
  where: string,
  version: string | undefined,
  localVersion: string,
): readonly Finding[] {
  const major = VERSION_TAG.exec(version ?? '')?.[1]
  if (major === undefined) {
    const what =
      'another program listens at this address, or Apache Mesos, whose protocol is incompatible'
    return [problem(where, what, 'Check the address, or install mesos-ts on that machine.')]
  }
  if (major === localVersion.split('.')[0]) return []
  const what = `version ${version!.slice('mesos-ts-'.length)} is incompatible with the local version ${localVersion}`
  return [problem(where, what, 'Install the same version everywhere; masters first.')]
}

export function diskFindings(where: string, { metrics }: Probe, kind: Kind): readonly Finding[] {
  const free = metrics?.['system/work_dir_free_bytes']
  const total = metrics?.['system/work_dir_total_bytes']
  if (typeof free !== 'number' || !total || free / total >= MIN_FREE) return []
  const what = `the disk with its --work_dir has only ${Math.round(free / 1e6)} MB free`
  const todo =
    kind === 'agent'
      ? "Find large sandboxes: 'du -xsh WORK_DIR/slaves/*/frameworks/*/executors/*'; a shorter --gc_delay deletes the sandboxes and logs of terminated tasks sooner. Do not delete anything in WORK_DIR/volumes, which holds service data."
      : "Free space on that disk, or the master will exit. Do not delete anything in the work_dir, which holds the registry; the metric 'log/size_bytes' shows its size."
  return [problem(where, what, todo)]
}

/** Reports missing isolation: without cgroups, nothing limits the resources that a task uses. */
export function isolationFindings(where: string, { flags }: Probe): readonly Finding[] {
  const { launcher, isolation } = flags ?? {}
  if (launcher === 'posix') {
    const what = 'the agent does not use cgroups, so resource limits are not enforced'
    return [note(where, what, 'Run it as root on a machine with cgroups.')]
  }
  if (isolation === undefined || /cgroups\/(mem|all)/.test(isolation)) return []
  const what = 'tasks can use more memory than they requested'
  const present = isolation.split(',').filter(Boolean)
  const missing = ['cgroups/cpu', 'cgroups/mem'].filter(name => !present.includes(name))
  // The cgroups isolators replace the posix ones, which only measure.
  const all = [...present.filter(name => !/^posix\/(cpu|mem)$/.test(name)), ...missing]
  const todo = `Add ${missing.join(' and ')} to its isolators, and restart it: --isolation=${all.join(',')}`
  return [note(where, what, todo)]
}
