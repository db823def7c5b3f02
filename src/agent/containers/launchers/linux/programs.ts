// The host's programs that the linux launcher calls.

import { findProgram, hasOption } from '../../../machine/programs.ts'

/** Paths of the programs. The scripts of containers do not use PATH, because that is the container's own variable. */
export interface LinuxPrograms {
  readonly chmod: string
  readonly chown: string
  readonly head: string
  readonly mkdir: string
  readonly mount: string
  readonly nsenter: string
  readonly pivotRoot: string
  readonly rm: string
  readonly setsid: string
  readonly umount: string
  readonly unshare: string
  /**
   * Options of unshare(1) for a new pid namespace. With `--kill-child`, which util-linux 2.32 brought, the container ends if somebody kills
   * the unshare that waits for it. Without that option the agent kills the container in this case.
   */
  readonly pidFlags: readonly string[]
  readonly wc: string
}

/** Throws a `UserError` if a program is missing. */
export function linuxPrograms(): LinuxPrograms {
  const find = (name: string): string => findProgram(name, '--launcher=linux')
  const unshare = find('unshare')
  const kills = hasOption(unshare, '--kill-child') ? ['--kill-child'] : []
  return {
    chmod: find('chmod'),
    chown: find('chown'),
    head: find('head'),
    mkdir: find('mkdir'),
    mount: find('mount'),
    nsenter: find('nsenter'),
    pivotRoot: find('pivot_root'),
    rm: find('rm'),
    setsid: find('setsid'),
    umount: find('umount'),
    unshare,
    pidFlags: ['--pid', '--fork', ...kills, '--mount-proc'],
    wc: find('wc'),
  }
}
