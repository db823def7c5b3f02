// Small rules about what a container is: its flags, its account, its names and its amounts.

import t from 'tap'
import * as v from 'valibot'
import { amountsInside } from '../../src/agent/containers/containerizer/host-container.ts'
import {
  containerizersOf,
  parseContainerizers,
} from '../../src/agent/containers/spec/containerizer-names.ts'
import {
  containedGroup,
  defaultContainerErrors,
} from '../../src/agent/containers/spec/default-container.ts'
import { Dns } from '../../src/agent/containers/spec/dns.ts'
import { ImageConfig, mergeRuntime } from '../../src/agent/containers/spec/image-config.ts'
import { parseReference } from '../../src/agent/containers/spec/image-reference.ts'
import { parseIsolation } from '../../src/agent/containers/spec/isolation.ts'
import { isolationErrors, readGpus } from '../../src/agent/containers/spec/isolation-flags.ts'
import { persistentVolumes } from '../../src/agent/containers/spec/persistent-volumes.ts'
import { DEFAULT_RECOVERY_TIMEOUT_MS } from '../../src/agent/containers/spec/processes.ts'
import { otherUser, whyNotSwitched } from '../../src/agent/containers/spec/run-as.ts'
import { persistentMounts, volumeMounts } from '../../src/agent/containers/spec/volumes.ts'
import { machinePaths } from '../../src/agent/machine/disk/machine-paths.ts'
import { flagsOf } from './flags.ts'

t.test('isolator flags have their defaults', t => {
  const defaults = {
    cgroups_hierarchy: '/sys/fs/cgroup',
    cgroups_root: 'mesos',
    systemd_enable_support: true,
    cgroups_enable_cfs: false,
    cgroups_cpu_enable_pids_and_tids_count: false,
    cgroups_limit_swap: false,
    cgroups_pids_max: 4096,
    cgroups_destroy_timeout: 60_000,
    sandbox_directory: '/mnt/mesos/sandbox',
    enforce_container_disk_quota: false,
    container_disk_watch_interval: 15_000,
    enforce_container_ports: false,
    container_ports_watch_interval: 30_000,
    check_agent_port_range_only: false,
    disallow_sharing_agent_pid_namespace: false,
    disallow_sharing_agent_ipc_namespace: false,
    recovery_timeout: DEFAULT_RECOVERY_TIMEOUT_MS,
  }
  const flags = Object.entries(flagsOf()).filter(([name]) => name in defaults)
  t.strictSame(Object.fromEntries(flags), defaults)
  t.equal(flagsOf().recovery_timeout, 900_000)
  t.end()
})

t.test('validates the values of isolator flags', t => {
  const device = (entry: object | null) =>
    `--allowed_devices=${JSON.stringify({ allowed_devices: [entry] })}`
  const allowed = (access: object) => flagsOf(device({ device: { path: '/d' }, access }))
  t.strictSame(allowed({ read: true, write: true, mknod: true }).allowed_devices, [
    { path: '/d', access: 'rwm' },
  ])
  t.equal(allowed({ read: 1, mknod: true }).allowed_devices?.[0]?.access, 'm')
  t.equal(flagsOf('--cgroups_root=a.b/.c-d/e_.').cgroups_root, 'a.b/.c-d/e_.')
  const oldName = flagsOf('--allowed_capabilities={"capabilities":["KILL"]}')
  t.strictSame(oldName.bounding_capabilities, ['KILL'])
  const refused: [string, RegExp][] = [
    ...['a/..', '.', 'a b', ' a', 'a//b'].map((root): [string, RegExp] => [
      `--cgroups_root=${root}`,
      /is not a valid cgroup name/,
    ]),
    ['--cgroups_pids_max=3', /4/],
    ['--isolation=unknown', /unknown/],
    ['--nvidia_gpu_devices=a', /list of distinct numbers/],
    ['--host_path_volume_force_creation=/a:b/', /absolute path/],
    ['--container_ports_isolated_range=[]', /the range is empty/],
    ['--container_ports_isolated_range=[2-', /container_ports_isolated_range/],
    ['--effective_capabilities=null', /`capabilities` is missing/],
    ['--effective_capabilities={"capabilities":["FLY"]}', /unknown capability 'FLY'/],
    ['--allowed_devices=null', /`allowed_devices` is missing/],
    [device(null), /a device has no path/],
    [device({}), /a device has no path/],
    [device({ device: { path: '/d' } }), /needs at least one of read/],
  ]
  for (const [flag, message] of refused) t.throws(() => flagsOf(flag), { message }, flag)
  t.strictSame(readGpus('  10  ,9999,0'), [10, 9999, 0])
  for (const text of ['', '1,1', '1,', '1.5', '-1', '10000']) t.equal(readGpus(text), undefined)
  t.end()
})

t.test("an isolator's flag requires that isolator, unless Docker uses it too", t => {
  const errors = (flag: string, hasDocker?: boolean) =>
    isolationErrors(flagsOf(flag), hasDocker).length
  for (const flag of ['--cgroups_enable_cfs', '--sandbox_directory=/box']) {
    t.strictSame([errors(flag), errors(flag, true)], [1, 0])
  }
  t.equal(errors('--cgroups_limit_swap', true), 1)
  const unknown = { ...flagsOf('--cgroups_limit_swap'), isolation: 'unknown' }
  t.strictSame(isolationErrors(unknown), [])
  t.strictSame(defaultContainerErrors(unknown), [])
  t.end()
})

t.test('parses containerizer names', t => {
  t.strictSame([...containerizersOf('mesos , docker,mesos')], ['mesos', 'docker'])
  t.match(parseContainerizers('mesos, rkt '), /^unknown containerizer 'rkt'/)
  t.equal(containerizersOf('rkt').size, 0)
  t.end()
})

t.test('selects the user of a command; only root can switch', t => {
  const agent = { user: 'me', switchUser: true }
  const framework = { name: 'f', user: 'ann' }
  t.equal(otherUser(undefined, framework, agent), 'ann')
  t.equal(otherUser({ user: 'bob' }, framework, agent), 'bob')
  t.equal(otherUser({ user: 'me' }, framework, agent), undefined)
  t.equal(otherUser({ user: '' }, framework, agent), undefined)
  t.equal(otherUser({}, framework, { ...agent, switchUser: false }), undefined)
  t.match(whyNotSwitched('ann', agent), /as user 'ann': the agent runs as 'me'/)
  t.equal(whyNotSwitched(undefined, agent), undefined)
  t.equal(whyNotSwitched('ann', { ...agent, user: 'root' }), undefined)
  t.end()
})

t.test('a nested container inherits the amounts that it does not set', t => {
  const ports = [{ begin: 1, end: 2 }]
  const resources = { cpus: 4, memMb: 400, diskMb: 40, ports }
  const host = { resources, limits: { cpus: 8, memMb: 800 }, joined: new Set<number>() }
  t.strictSame(amountsInside({}, host), { resources, limits: host.limits })
  t.strictSame(amountsInside({ resources: { cpus: 1, memMb: 0 } }, host), {
    resources: { ...resources, cpus: 1 },
    limits: { memMb: 800 },
  })
  const own = { resources: { cpus: 0, memMb: 10, diskMb: 1 }, limits: { memMb: 20 } }
  t.strictSame(amountsInside(own, host), {
    resources: { cpus: 4, memMb: 10, diskMb: 1, ports },
    limits: { cpus: 8, memMb: 20 },
  })
  const plain = { ...host, resources: { cpus: 4, memMb: 400 }, limits: {} }
  t.strictSame(amountsInside({ resources: { cpus: 0, memMb: 0 } }, plain), {
    resources: { cpus: 4, memMb: 400, diskMb: 0 },
    limits: {},
  })
  t.throws(() => amountsInside({}, undefined), { code: 'not_found' })
  t.end()
})

t.test('validates values for resolv.conf', t => {
  t.strictSame(v.parse(Dns, { search: null, domain: '' }), {
    nameservers: [],
    domain: '',
    search: [],
    options: [],
  })
  const is = (...search: string[]) => v.is(Dns, { search })
  t.ok(is('fe80::1%eth0', 'a-b.c/d', 'x'.repeat(253)))
  for (const word of ['', 'a b', 'a\n', '\na', 'x'.repeat(254)]) t.notOk(is(word))
  t.strictSame(
    [64, 65].map(length => is(...Array<string>(length).fill('a'))),
    [true, false],
  )
  t.end()
})

t.test('validates default DNS entries', t => {
  const read = (dns: object) =>
    flagsOf(`--default_container_dns=${JSON.stringify(dns)}`).default_container_dns
  const dns = { nameservers: ['a'], search: [], options: [] }
  const user = { network_mode: 'USER', network_name: 'n', dns }
  const bridge = { network_mode: 'BRIDGE', dns }
  t.strictSame(read({}), { mesos: [], docker: [] })
  t.strictSame(read({ docker: [user, bridge] }), { mesos: [], docker: [user, bridge] })
  t.throws(() => read({ mesos: [bridge] }), { message: /network_mode/ })
  t.throws(() => read({ docker: [bridge, bridge] }), { message: /duplicate entry 'BRIDGE'/ })
  const withDomain = { ...user, dns: { domain: 'd' } }
  t.throws(() => read({ docker: [bridge, withDomain] }), { message: /does not support `domain`/ })
  t.end()
})

t.test('a default executor gets only the network settings of the default container', t => {
  const executor = { executor_id: { value: 'e' }, type: 'DEFAULT' } as const
  const of = (more: object) => containedGroup(executor, [], { type: 'MESOS', ...more })
  t.strictSame(of({}).executor.container, { type: 'MESOS' })
  t.strictSame(of({ hostname: 'h' }).executor.container, { type: 'MESOS', hostname: 'h' })
  t.end()
})

t.test('validates the parts of an image name', t => {
  const good = ['ab..cd__ef', 'ab-_cd.ef:12345/gh', 'ab.cd/ef', 'x'.repeat(255)]
  for (const name of good) t.strictSame(parseReference(name), { name, tag: 'latest' })
  t.equal(parseReference(`a:_${'.'.repeat(127)}`).tag?.length, 128)
  const digest = `sha256:${'0'.repeat(64)}`
  const bad = ['-a', 'a-', '-a/b', 'a-/b', 'a:123456/b', 'a:x/b', 'a/b:1/c', 'x'.repeat(256)]
  const more = ['a:.b', 'a:b+', `a:${'b'.repeat(129)}`, `a@x${digest}`, `a@${digest}0`]
  for (const text of [...bad, ...more, `a@${digest}@`]) {
    t.throws(() => parseReference(text), { code: 'invalid_value' }, text)
  }
  t.throws(() => parseReference('x'.repeat(999)), { message: /'x{255}'/ })
  t.end()
})

t.test("validates strings in an image's configuration", t => {
  const rootfs = { type: 'layers', diff_ids: [] }
  for (const User of ['\0a', 'a\0']) t.notOk(v.is(ImageConfig, { rootfs, config: { User } }))
  const image = { entrypoint: [''], cmd: ['c', 'd'], env: [], workingDir: '', user: '' }
  const run = (more: object) => mergeRuntime({ ...image, ...more }, { shell: false })
  t.strictSame(run({ env: ['A=', 'MY_MESOS_A=b=c', 'MESOS_A=b'] }), {
    argv: ['c', 'd'],
    env: { A: '', MY_MESOS_A: 'b=c' },
  })
  t.throws(() => run({ cmd: [''] }), { message: /no Entrypoint or Cmd/ })
  t.throws(() => run({ env: [`=${'x'.repeat(200)}`] }), {
    message: /entry '=x{1,100}' is not NAME=VALUE/,
  })
  t.end()
})

t.test('a container without volumes has no mounts for them', t => {
  t.strictSame(persistentMounts({}, machinePaths), [])
  t.strictSame(volumeMounts('host_path', {} as never, machinePaths), [])
  const disks = [{ persistence: { id: 'p' } }, { volume: { container_path: 'd', mode: 'RW' } }]
  const halves = disks.map(disk => ({ name: 'disk', type: 'SCALAR', disk }))
  t.strictSame(persistentVolumes(halves as never, '/work'), [])
  t.strictSame(persistentVolumes(undefined, '/work'), [])
  t.end()
})

t.test('resolves isolator aliases', t => {
  const meant: [string, string[]][] = [
    ['posix/disk', ['disk/du']],
    [' cgroups , filesystem/posix', ['cgroups/cpu', 'cgroups/mem']],
    ['filesystem/linux', ['filesystem/linux', 'volume/sandbox_path', 'volume/host_path']],
  ]
  for (const [text, names] of meant) t.strictSame(parseIsolation(text), new Set(names))
  t.end()
})
