// Where the host's programs are, and whether they can do what the agent needs. Busybox has many of them under the same names, with
// fewer options, and old packages lack some. So this is found out when the agent starts, and not at each launch.

import { spawnSync } from 'node:child_process'
import { existsSync } from 'node:fs'
import { UserError } from '../../base/errors.ts'

const DIRECTORIES = ['/usr/bin', '/bin', '/usr/sbin', '/sbin', '/usr/local/bin']

interface Requirement {
  /** The package and its first version that has all the options. */
  readonly from: string
  readonly options: readonly string[]
}

/** Options that the agent cannot do without. docs/reference/requirements.md lists all programs. */
const REQUIREMENTS: Readonly<Record<string, Requirement>> = {
  bpftool: { from: 'bpftool 5.6', options: [] },
  du: { from: 'coreutils 5.1', options: ['--null', '--one-file-system', '--block-size'] },
  mount: { from: 'util-linux 2.21', options: ['--no-canonicalize'] },
  nsenter: { from: 'util-linux 2.23', options: ['--target', '--wd', '--root'] },
  prlimit: { from: 'util-linux 2.21', options: ['--nofile'] },
  rm: { from: 'coreutils 6.6', options: ['--one-file-system'] },
  script: { from: 'util-linux 2.20', options: ['--return', '--flush'] },
  setpriv: { from: 'util-linux 2.23', options: ['--reuid', '--regid', '--groups'] },
  setsid: { from: 'util-linux 2.22', options: ['--ctty'] },
  tar: { from: 'GNU tar 1.27', options: ['--xattrs-include', '--warning'] },
  umount: { from: 'util-linux 2.21', options: ['--no-canonicalize', '--internal-only'] },
  unshare: { from: 'util-linux 2.27', options: ['--fork', '--mount-proc', '--propagation'] },
}

/** Other programs that are not of util-linux. */
const OF_COREUTILS = /^(chmod|chown|cp|env|head|mkdir|mkfifo|mknod|nice|stty|sync|tty|wc)$/

const packageOf = (name: string): string =>
  REQUIREMENTS[name]
    ? `${REQUIREMENTS[name].from} or newer`
    : OF_COREUTILS.test(name)
      ? 'coreutils'
      : 'util-linux'

/** Where a program is; undefined if the host does not have it, or only one that lacks an option which the agent needs. */
export const programAt = (name: string, directories = DIRECTORIES): string | undefined => {
  const path = pathOf(name, directories)
  return path !== undefined && missingOption(name, path) === undefined ? path : undefined
}

const pathOf = (name: string, directories: readonly string[]): string | undefined =>
  directories.map(directory => `${directory}/${name}`).find(each => existsSync(each))

/**
 * The path of a program, which has all options that the agent needs. Throws a `UserError` if there is none. PATH is not used: tasks must
 * not choose what runs before them.
 */
export function findProgram(name: string, neededBy: string, directories = DIRECTORIES): string {
  const path = pathOf(name, directories)
  const option = path === undefined ? undefined : missingOption(name, path)
  if (path !== undefined && option === undefined) return path
  const what =
    path === undefined
      ? `The executable '${name}', which '${neededBy}' requires, was not found.`
      : `The executable ${path}, which '${neededBy}' requires, has no option '${option}'.`
  throw new UserError('not_found', what, { hint: `Install ${packageOf(name)}.` })
}

const missingOption = (name: string, path: string): string | undefined =>
  REQUIREMENTS[name]?.options.find(option => !hasOption(path, option))

const helps = new Map<string, string>()

/**
 * Whether an executable's help text, which is cached, lists an option. One that times out on a busy
 * host is assumed to have it: otherwise the launch reports the error.
 */
export function hasOption(path: string, option: string, timeoutMs = HELP_TIMEOUT_MS): boolean {
  let help = helps.get(path)
  if (help === undefined) {
    const { stdout, stderr, error } = spawnSync(path, ['--help'], {
      env: { LC_ALL: 'C', PATH: '/usr/bin:/bin' },
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'pipe'],
      timeout: timeoutMs,
    })
    if (error) return true
    help = `${stdout}\n${stderr}`
    helps.set(path, help)
  }
  return new RegExp(`(^|[\\s,[])${option}(?![\\w-])`, 'm').test(help)
}

const HELP_TIMEOUT_MS = 10_000
