// Problems that can be detected only on the machine itself: with its installed services and their directories.

import { existsSync, readFileSync, statfsSync } from 'node:fs'
import { networkInterfaces } from 'node:os'
import { join } from 'node:path'
import { parseAddress } from '../../actors/pid.ts'
import { messageOf } from '../../base/errors.ts'
import { type Finding, note, problem } from './finding.ts'
import type { Probe } from './probe.ts'
import { isLoopback, type Kind } from './servers.ts'

/** Whether a process with this address runs on this machine. */
export function isLocal(address: string): boolean {
  const host = parseAddress(address)?.host
  const own = Object.values(networkInterfaces()).flatMap(infos => infos ?? [])
  return isLoopback(address) || own.some(info => info.address === host)
}

const MIN_FREE_INODES = 0.05

/** Findings about a process of this machine, from its own flags. */
export function inodeFindings(where: string, { flags }: Probe): readonly Finding[] {
  const path = flags?.['work_dir']
  if (path === undefined) return []
  const found: Finding[] = []
  try {
    const { files, ffree } = statfsSync(path)
    if (files > 0 && ffree / files < MIN_FREE_INODES) {
      const what = `the disk with ${path} has only ${ffree} free inodes`
      found.push(
        problem(
          where,
          what,
          "Find directories with many files: 'du --inodes -x WORK_DIR'. Do not delete anything in 'volumes', 'meta' or 'replicated_log': they hold service data and cluster state.",
        ),
      )
    }
  } catch (error) {
    const what = `cannot inspect its --work_dir: ${messageOf(error)}`
    found.push(note(where, what, 'Run this command as root or as the user of that process.'))
  }
  return found
}

/**
 * Reports a service that is installed here, as docs/operating/systemd.md describes, but missing in the cluster. `etc`: the directory of its settings.
 * `running`: addresses of the cluster's processes of this kind.
 */
export function systemdFindings(
  kind: Kind,
  running: readonly string[],
  etc = '/etc/default',
): readonly Finding[] {
  const path = join(etc, `mesos-${kind}`)
  if (running.some(isLocal) || !existsSync(path)) return []
  const why = `Check 'systemctl status mesos-${kind}' and 'journalctl -u mesos-${kind}'.`
  const what = `${path} exists, but no ${kind} on this machine is in the cluster`
  return [problem('this machine', what, why), ...directoryFindings(path)]
}

function directoryFindings(path: string): readonly Finding[] {
  try {
    const workDir = /^MESOS_WORK_DIR="?([^"\n]+)"?$/m.exec(readFileSync(path, 'utf8'))?.[1]
    if (workDir === undefined || existsSync(workDir)) return []
    return [
      problem(
        'this machine',
        `${workDir}, the work_dir in ${path}, does not exist`,
        `If its disk is not mounted, mount it: a new directory has none of the data. Otherwise create it: mkdir -p ${workDir}`,
      ),
    ]
  } catch (error) {
    return [
      note(
        'this machine',
        `${path} cannot be read: ${messageOf(error)}`,
        'Run this command as root.',
      ),
    ]
  }
}
