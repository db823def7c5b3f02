// Passes a program's environment through the wrappers that run before the program, unchanged and without effect on them.
//
// A shell does not pass on all that it was given: it drops names that cannot be its variables (`log-level`), and uses some for itself. And
// a framework's variables must not influence the programs that drop privileges. So such variables travel under neutral names, and env(1),
// which is the last program before the container's own, gives them their names back.

import { spawnSync } from 'node:child_process'

/** Names that a shell accepts. */
const PLAIN = /^[A-Za-z_]\w*$/

/**
 * Variables that can make the system's loader, the C library or a shell run something else, or behave differently. A bash function in
 * the environment may have the name of any command; LANGUAGE may lead to a file of formats for printf(3).
 */
const UNSAFE_VARIABLES =
  /^(LD_.*|GLIBC_TUNABLES|GCONV_PATH|LOCPATH|NLSPATH|MALLOC_.*|LANG|LANGUAGE|LC_.*|OUTPUT_CHARSET|TZ|TZDIR|LIB(MOUNT|BLKID)_.*|BLKID_.*|BASH.*|SHELLOPTS|PS4|ENV|CDPATH|SHELL|POSIXLY_CORRECT)$/

/** Variables that dash, bash, busybox or mksh set themselves, whatever they were given. */
const SHELL_VARIABLES =
  /^(_|IFS|PPID|(OLD)?PWD|SHLVL|OPT(IND|ARG|ERR)|LINENO|S?RANDOM|SECONDS|EPOCH(REALTIME|SECONDS)|HIST(CMD|SIZE|FILE)|COMP_WORDBREAKS|COLUMNS|LINES|TMOUT|PS[123]|PIPESTATUS|PGRP|PATHSEP|USER_ID|KSH.*)$/

/** Variables of the launchers' own scripts: a shell passes on an inherited variable with the value that the script gave it. */
const SCRIPT_VARIABLES =
  /^(status|start|lease|adj|groups|mounts|at|rest|part|new|name|pid|MESOS_LATE_.*)$/

const ENV = '/usr/bin/env'
const LATE = 'MESOS_LATE_'

/**
 * `initially` is the environment of the container's first process and of the programs that drop privileges. `front` is a command line in
 * front of the program, which completes the environment; empty if nothing is missing. `splits`: whether env(1) has `-S`.
 */
export function splitEnvironment(
  env: Readonly<Record<string, string>>,
  splits = envSplits(),
): {
  readonly initially: Record<string, string>
  readonly front: readonly string[]
} {
  const all = Object.entries(env)
  const late = all.filter(([name]) => isLate(name)).map(([name, value]) => `${name}=${value}`)
  const initially = Object.fromEntries(all.filter(([name]) => !isLate(name)))
  if (late.length === 0) return { initially, front: [] }
  // A fallback, since everybody can read command lines: an old env(1) accepts variables in no other way.
  if (!splits) return { initially, front: [ENV, '--', ...late] }
  const names = late.map((_, index) => `${LATE}${index}`)
  for (const [index, name] of names.entries()) initially[name] = late[index]!
  const [removed, given] = [names.map(name => `-u ${name}`), names.map(name => `\${${name}}`)]
  return { initially, front: [ENV, '-S', [...removed, '--', ...given].join(' ')] }
}

const isLate = (name: string): boolean =>
  !PLAIN.test(name) ||
  UNSAFE_VARIABLES.test(name) ||
  SHELL_VARIABLES.test(name) ||
  SCRIPT_VARIABLES.test(name)

let splitting: boolean | undefined

/** Whether env(1) replaces variables in the argument of `-S`, as that of coreutils does since version 8.30. Tried once. */
export function envSplits(): boolean {
  splitting ??=
    spawnSync(ENV, ['-S', `-u ${LATE}0 -- \${${LATE}0} ${ENV}`], {
      env: { [`${LATE}0`]: 'a.b=c d' },
      encoding: 'utf8',
      stdio: ['ignore', 'pipe', 'ignore'],
    }).stdout === 'a.b=c d\n'
  return splitting
}
