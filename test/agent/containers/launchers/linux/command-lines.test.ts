// The linux launcher's command lines, without running them: the order of mounts, and the wrappers
// between the agent and a task.

import t from 'tap'
import { splitEnvironment } from '../../../../../src/agent/containers/launchers/late-environment.ts'
import {
  enterCommand,
  wrappers,
  initCommand,
  type InitOptions,
  isDirect,
} from '../../../../../src/agent/containers/launchers/linux/init-script.ts'
import {
  orderedMounts,
  mountArgsOf,
} from '../../../../../src/agent/containers/launchers/linux/mount-order.ts'
import {
  lateMount,
  mountArguments,
} from '../../../../../src/agent/containers/launchers/linux/mount-script.ts'
import {
  type LinuxPrograms,
  linuxPrograms,
} from '../../../../../src/agent/containers/launchers/linux/programs.ts'
import {
  sizeArguments,
  inTerminal,
} from '../../../../../src/agent/containers/launchers/terminal.ts'
import {
  emptyPlan,
  type LaunchPlan,
  type Root,
} from '../../../../../src/agent/containers/spec/launch-plan.ts'
import type { Mount } from '../../../../../src/agent/containers/spec/mount.ts'
import { shellQuote } from '../../../../../src/agent/machine/processes/shell-quote.ts'

const names = ['chmod', 'chown', 'head', 'mkdir', 'mount', 'nsenter', 'pivotRoot', 'rm'] as const
const PROGRAMS = {
  ...Object.fromEntries([...names, 'setsid', 'umount', 'unshare', 'wc'].map(name => [name, name])),
  pidFlags: ['--pid', '--fork'],
} as unknown as LinuxPrograms

const ROOT: Root = {
  path: '/root',
  toolbox: {
    directory: '/tools',
    networkFiles: ['/etc/hosts'],
    command: program => ['ld', `in ${program}`],
    inTerminal: argv => ['tty', ...argv],
  },
  sandbox: '/mnt/box',
}
const NETWORK = { infos: [], entrance: ['enter', '--'] } as const
const plan = (more: Partial<LaunchPlan> = {}): LaunchPlan => ({ ...emptyPlan(), ...more })
const bind = (source: string, path: string, more: Partial<Mount> = {}): Mount =>
  ({
    kind: 'bind',
    source,
    isReadOnly: false,
    at: { in: path.startsWith('/') ? 'root' : 'sandbox', path },
    ...more,
  }) as Mount

t.test('a mount has a base directory, and its mount point is created where allowed', async t => {
  const words = (mount: Mount, rootfs?: string) => mountArgsOf(mount, '/box', rootfs)
  t.strictSame(words(bind('/a', 'in')), ['bind', '/a', '', '/box', '/in', 'make', ''])
  t.strictSame(words(bind('/a', '/at')), ['bind', '/a', '', '/', '/at', '', ''])
  t.strictSame(words(bind('/a', '/at'), '/root'), ['bind', '/a', '', '/root', '/at', 'make', ''])
  const file = bind('/a', 'in', { isFile: true, isReadOnly: true, below: 'sub' })
  t.strictSame(words(file, '/root'), ['file', '/a', 'sub', '/box', '/in', 'make', 'ro'])
  const memory = { kind: 'fs', type: 'tmpfs', options: 'size=1' } as const
  const at = { in: 'root', path: '/dev/shm' } as const
  t.strictSame(words({ ...memory, at }), ['fs', 'tmpfs', '', '/dev/shm', '', '', 'size=1'])
  t.strictSame(words({ ...memory, at }, '/root'), [
    'fs',
    'tmpfs',
    '',
    '/root',
    '/dev/shm',
    'make',
    'size=1',
  ])
})

t.test('no mount hides another, and secrets are gone in the end', async t => {
  const mounts = [bind('/1', 'a/b'), bind('/2', '/x/y'), bind('/3', 'a'), bind('/4', '/x')]
  const order = (more: Partial<LaunchPlan>) =>
    orderedMounts(plan(more), { sandbox: '/box', secretsDir: '/secrets' })
  t.strictSame(order({}), [])
  t.strictSame(
    order({ mounts }).map(([, source]) => source),
    ['/3', '/1', '/4', '/2'],
  )
  const secrets = [
    { path: '/run/s', data: Buffer.alloc(3), owner: undefined },
    { path: 't', data: Buffer.alloc(5), owner: { uid: 7, gid: 8 } },
  ]
  t.strictSame(order({ secrets, mounts: mounts.slice(0, 1) }), [
    ['ram', '/secrets', '', '', 'secrets', '', ''],
    ['secret', '/secrets/0', '', '', '/run/s', '', '3'],
    ['secret', '/secrets/1', '7:8', '', 't', '', '5'],
    ['bind', '/1', '', '/box', '/a/b', 'make', ''],
    ['unram', '/secrets', '', '', 'secrets', '', ''],
  ])

  const inside = (kind: string, source: string, path: string, options: string) => [
    kind,
    source,
    '',
    '/root',
    path,
    'make',
    options,
  ]
  const shared = [
    inside('bind', '/tools', '/dev', 'ro,dev,exec,nosuid'),
    inside('fs', 'devpts', '/dev/pts', 'newinstance,ptmxmode=0666,mode=0620'),
    inside('bind', '/dev/shm', '/dev/shm', ''),
  ]
  const after = [
    inside('file', '/etc/hosts', '/etc/hosts', 'ro'),
    inside('bind', '/box', '/mnt/box', ''),
  ]
  t.strictSame(order({ root: ROOT, mounts }), [
    ['bind', '/3', '', '/box', '/a', 'make', ''],
    ['bind', '/1', '', '/box', '/a/b', 'make', ''],
    ['bind', '/root', '', '/root', '', '', ''],
    ...shared,
    inside('bind', '/proc', '/proc', ''),
    inside('mask', '', '/proc', ''),
    inside('bind', '/sys', '/sys', 'ro'),
    ...after,
    inside('bind', '/4', '/x', ''),
    inside('bind', '/2', '/x/y', ''),
  ])
  const overlay = { directory: '/layers', options: 'lowerdir=0' }
  const own = {
    root: { ...ROOT, overlay },
    namespaces: new Set(['pid'] as const),
    network: NETWORK,
  }
  t.strictSame(order(own), [
    ['overlay', '/layers', '', '/root', '', '', 'lowerdir=0'],
    ...shared,
    inside('fs', 'proc', '/proc', 'nosuid,nodev,noexec'),
    inside('mask', '', '/proc', ''),
    inside('fs', 'sysfs', '/sys', 'ro,nosuid,nodev,noexec'),
    ...after,
  ])
})

t.test(
  "the init's script gets the mounts, and the directory in which the program starts",
  async t => {
    const words = mountArgsOf(bind('/a', 'in'), '/box', undefined)
    t.strictSame(mountArguments([], ROOT, '/box'), [])
    t.strictSame(mountArguments([words, words], undefined, '/box'), [
      '2',
      ...words,
      ...words,
      '/box',
    ])
    t.strictSame(mountArguments([words], ROOT, '/box'), ['1', ...words, '/root', '/mnt/box'])
    const working = { ...ROOT, workingDirectory: '/srv' }
    t.strictSame(mountArguments([words], working, '/box').slice(-2), ['/root', '/srv'])
    t.strictSame(lateMount(words, undefined, PROGRAMS).slice(-8), ['sh', ...words])
  },
)

t.test('an init stays between agent and program only where it is needed', async t => {
  t.ok(isDirect({}, plan()))
  t.ok(isDirect({ survives: false }, plan()))
  const staying: Partial<LaunchPlan>[] = [
    { namespaces: new Set(['ipc']) },
    { root: ROOT },
    { network: NETWORK },
    { joins: { pid: 1, namespaces: new Set() } },
    { terminal: { rows: 1, columns: 1 } },
  ]
  for (const each of staying) t.notOk(isDirect({}, plan(each)), Object.keys(each).join())
  t.notOk(isDirect({ survives: true }, plan()))
})

const INIT: InitOptions = {
  programs: PROGRAMS,
  plan: plan(),
  isDirect: true,
  mounts: [],
  sandbox: '/box',
  statusPath: '/status',
  leasePath: '/lease',
  joinFiles: ['/g1', '/g2'],
  front: ['late'],
  argv: ['run', 'it'],
}
/** The command line without the script. */
const line = (of: Partial<LaunchPlan>, more: Partial<InitOptions> = {}) =>
  initCommand({ ...INIT, plan: plan(of), ...more })
    .map(word => (word.includes('\n') ? 'SCRIPT' : word))
    .join(' ')

t.test('the first process enters the network and creates the namespaces', async t => {
  const start = (adj = '') => `/bin/sh -c SCRIPT sh /status /lease ${adj} 2 /g1 /g2`
  const prefix = [
    ['prlimit', '--'],
    ['setpriv', '--'],
  ]
  t.equal(line({}), `${start()} late run it`)
  t.equal(line({ prefix, oomScoreAdj: 7 }), `${start('7')} prlimit -- setpriv -- late run it`)
  t.equal(line({ prefix }, { front: [] }), `${start()} prlimit -- setpriv -- run it`)
  t.equal(
    line({ namespaces: new Set(['pid', 'mount', 'ipc']), network: NETWORK }),
    `enter -- unshare --ipc --mount --propagation slave --pid --fork -- ${start()} late run it`,
  )
  t.equal(line({ namespaces: new Set(['ipc']) }), `unshare --ipc -- ${start()} late run it`)
  t.equal(line({ network: NETWORK }), `enter -- ${start()} late run it`)
  t.equal(
    line({ root: ROOT, prefix }),
    `${start()} ld in prlimit -- ld in setpriv -- ld in late run it`,
  )
  const mounts = [mountArgsOf(bind('/a', 'in'), '/box', undefined)]
  t.equal(line({}, { mounts }), `${start()} 1 bind /a  /box /in make  /box late run it`)
  const joins = { pid: 9, namespaces: new Set(['mount', 'pid', 'ipc'] as const) }
  const entered = 'nsenter --target=9 --wd --ipc --mount --pid'
  t.equal(line({ joins }), `${start()} ${entered} -- late run it`)
  t.equal(line({ joins, root: ROOT }), `${start()} ${entered} --root -- ld in late run it`)
  t.equal(line({ joins: { pid: 9, namespaces: new Set() } }), `${start()} late run it`)

  const terminal = { rows: 1, columns: 2 }
  t.equal(line({ terminal, prefix }), `${start()} setsid --ctty prlimit -- setpriv -- late run it`)
  t.equal(
    line({ terminal, prefix: [['setpriv', '--']], root: ROOT }),
    `${start()} ld in setsid --ctty ld in setpriv -- tty ld in late run it`,
  )
  const scripts = [true, false].map(direct => initCommand({ ...INIT, isDirect: direct })[2])
  t.match(scripts[0], /exec 2>&3 3>&-\n.*exec "\$@"\n$/)
  t.match(scripts[1], /\necho \$\? >&2\n$/, 'the init writes down how the program ended')
})

t.test("exec enters a container's cgroups and namespaces", async t => {
  const enter = (of: Partial<LaunchPlan>, joinFiles = ['/g']) =>
    enterCommand({ nsenter: 'nsenter', pid: 5, plan: plan(of), joinFiles })
      .slice(3)
      .join(' ')
  t.equal(enter({}), 'sh 1 /g')
  t.equal(enter({}, []), 'sh 0')
  t.equal(enter({ network: NETWORK }), 'sh 1 /g nsenter --target=5 --wd --net --uts --')
  const all = {
    namespaces: new Set(['mount', 'pid', 'ipc'] as const),
    network: NETWORK,
    root: ROOT,
  }
  t.equal(enter(all), 'sh 1 /g nsenter --target=5 --wd --ipc --mount --pid --net --uts --root --')
  t.strictSame(wrappers(plan({ prefix: [['a', 'b']] }), ['c', 'd']), ['a', 'b', 'c', 'd'])
  t.strictSame(wrappers(plan({ prefix: [['a', 'b']], root: ROOT }), []), ['ld', 'in a', 'b'])
})

t.test('variables that could affect the wrappers are withheld from them', async t => {
  const late = (names: string[]) => {
    const { initially } = splitEnvironment(
      Object.fromEntries(names.map(name => [name, 'x'])),
      false,
    )
    return names.filter(name => !(name in initially))
  }
  const meddling = ['LD_PRELOAD', 'GLIBC_TUNABLES', 'MALLOC_CHECK_', 'LC_ALL', 'LIBMOUNT_X', 'ENV']
  const ofShells = ['_', 'PWD', 'OLDPWD', 'OPTARG', 'LINENO', 'SRANDOM', 'PS1', 'KSH_VERSION']
  const ofScripts = ['status', 'lease', 'pid', 'MESOS_LATE_3']
  const odd = ['a.b', '1a', 'a b', '']
  const all = [...meddling, ...ofShells, ...ofScripts, ...odd]
  t.strictSame(late(all), all)
  t.strictSame(late(['PATH', 'HOME', 'LDX', 'MY_ENV', 'PWDX', 'statuses', 'MESOS_SANDBOX']), [])
  const env = { B: '2', 'a.b': '1', LANG: 'C' }
  t.strictSame(splitEnvironment(env, false), {
    initially: { B: '2' },
    front: ['/usr/bin/env', '--', 'a.b=1', 'LANG=C'],
  })
  t.strictSame(splitEnvironment(env, true), {
    initially: { B: '2', MESOS_LATE_0: 'a.b=1', MESOS_LATE_1: 'LANG=C' },
    front: [
      '/usr/bin/env',
      '-S',
      '-u MESOS_LATE_0 -u MESOS_LATE_1 -- ${MESOS_LATE_0} ${MESOS_LATE_1}',
    ],
  })
})

t.test('shell words are quoted, and terminal sizes formatted', async t => {
  t.equal(shellQuote(`it's "so"`), `'it'\\''s "so"'`)
  t.strictSame(sizeArguments({ rows: 3, columns: 4 }), ['rows', '3', 'cols', '4'])
})

t.test('a pid namespace is killed with its unshare', async t => {
  const { pidFlags } = linuxPrograms()
  t.strictSame(pidFlags, ['--pid', '--fork', '--kill-child', '--mount-proc'])
})

t.test("a terminal is owned by the container's user", async t => {
  const lines = (more: { uid?: number }): string[] => {
    const options = { size: { rows: 3, columns: 4 }, noted: '/noted', ...more }
    const command = inTerminal(['run', "it's"], options)
    return command[5]!.replaceAll(/\/(usr\/)?bin\//g, '').split('\n')
  }
  const last = ['unset name', `exec 'run' 'it'\\''s'`]
  t.strictSame(lines({}).slice(1), ['stty rows 3 cols 4 echo', ...last])
  t.strictSame(lines({ uid: 0 }).slice(2), ['chown 0 "$name"', ...last])
})

t.test('only exact variable names are withheld from the wrappers', async t => {
  const early = (names: string[]): string[] =>
    Object.keys(splitEnvironment(Object.fromEntries(names.map(it => [it, ''])), false).initially)
  const late = ['BLKID_FILE', 'LIBBLKID_DEBUG', 'BASH', 'BASH_ENV', 'RANDOM', 'PS3', 'EPOCHSECONDS']
  t.strictSame(early(late), [])
  const plain = ['ENVY', 'OLD_PRELOAD', 'MY_PWD', 'PS5', 'jobstatus', 'names', 'A', '_a1']
  t.strictSame(early(plain), plain)
})
