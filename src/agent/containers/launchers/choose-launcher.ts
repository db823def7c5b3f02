// Chooses the launcher of an agent that was started without `--launcher`: linux where the host allows it, and otherwise posix.

import { messageOf } from '../../../base/errors.ts'
import type { Logger } from '../../../base/log.ts'
import { kindOfPath } from '../../machine/disk/machine-paths.ts'
import { cgroupsPath, containersDir } from '../../machine/disk/paths.ts'
import { isRunningProcess } from '../../machine/processes/adopted-processes.ts'
import {
  readPid,
  recordedContainers,
  survivalToken,
  readRecord,
} from '../guard/container-records.ts'
import { type Isolation, type LauncherName, whyNotUnder } from '../spec/isolation.ts'
import { whyNoCgroups } from './linux/cgroup-tree.ts'
import { linuxPrograms } from './linux/programs.ts'

export interface LauncherChoice {
  /** `--launcher`; undefined if it was not given. */
  readonly given: LauncherName | undefined
  readonly isolation: Isolation
  readonly hierarchy: string
  readonly runtimeDir: string
  /** The agent's token, by which it recognizes the containers of the agent before it. */
  readonly token: string
  readonly log: Logger
}

/** Returns the launcher, and logs the reason. */
export function chooseLauncher(choice: LauncherChoice): LauncherName {
  const { given, isolation, log } = choice
  if (given !== undefined) {
    log.info({ launcher: given }, 'using the launcher given by --launcher')
    return given
  }
  // If the isolators need the linux launcher, it is chosen in any case. Where it cannot work, it refuses to start and says why.
  const why = whyNotUnder('posix', isolation) === undefined ? whyPosix(choice) : undefined
  if (why === undefined) {
    log.info({ launcher: 'linux' }, 'using the linux launcher: containers run in cgroups')
    return 'linux'
  }
  log.info({ launcher: 'posix', why }, 'using the posix launcher: containers run without cgroups')
  return 'posix'
}

function whyPosix({ hierarchy, runtimeDir, token }: LauncherChoice): string | undefined {
  const why = whyNoCgroups(hierarchy)
  if (why !== undefined) return why
  try {
    linuxPrograms()
  } catch (error) {
    return messageOf(error)
  }
  if (!isAnyWithoutCgroups(runtimeDir, token)) return undefined
  return 'tasks that an agent without cgroups started are still running; restart the agent after they have exited to use cgroups'
}

/** Whether a container without cgroups survived the previous agent. Only the posix launcher can kill and enter such a container. */
function isAnyWithoutCgroups(runtimeDir: string, token: string): boolean {
  if (kindOfPath(containersDir(runtimeDir)) !== 'directory') return false
  return recordedContainers(runtimeDir).some(id => {
    if (survivalToken(runtimeDir, id) !== token) return false
    // The linux launcher records the cgroups before there is a process.
    const process = readPid(runtimeDir, id)
    if (!process || readRecord(cgroupsPath(runtimeDir, id)) !== undefined) return false
    return isRunningProcess(process.pid, process.start)
  })
}
