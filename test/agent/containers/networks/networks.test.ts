// The life cycle of container networks: sharing, teardown, and failures of plugins and agents.
// Commands are mocked.

import { spawn } from 'node:child_process'
import { mkdirSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { NetworkConfigs } from '../../../../src/agent/containers/networks/configs.ts'
import { cniIsolator } from '../../../../src/agent/containers/networks/isolator.ts'
import { NetworkStore } from '../../../../src/agent/containers/networks/network-store.ts'
import { Networks } from '../../../../src/agent/containers/networks/networks.ts'
import type {
  PluginOutput,
  Plugins,
  Run,
} from '../../../../src/agent/containers/networks/plugins.ts'
import { startCni } from '../../../../src/agent/containers/networks/start.ts'
import { emptyPlan } from '../../../../src/agent/containers/spec/launch-plan.ts'
import { whyMalformedNetworks } from '../../../../src/agent/containers/spec/network-demands.ts'
import type { Dns } from '../../../../src/agent/containers/spec/dns.ts'
import { collectingLogger } from '../../../../src/base/log.ts'
import type { NetworkInfo } from '../../../../src/messages/container.ts'
import { parseResources } from '../../../../src/resources/parse.ts'
import { until } from '../../containers.ts'
import { flagsOf } from '../../flags.ts'

const NAMES = { nameservers: ['10.0.0.53'], search: [], options: ['ndots:2'] }

function place(t: Test, dnsOf?: (network: string) => Dns | undefined) {
  const network = (name: string, ...types: string[]) =>
    JSON.stringify({ cniVersion: '1.0.0', name, plugins: types.map(type => ({ type })) })
  const top = t.testdir({
    configs: { web: network('web', 'bridge', 'tuning'), db: network('db', 'macvlan') },
    networks: {},
  })
  const log = collectingLogger()
  const calls: string[] = []
  /** What fails, as in `calls`. */
  const broken = new Set<string>()
  const environments: Readonly<Record<string, string>>[] = []
  const run = async ({ argv, env }: Run): Promise<PluginOutput> => {
    const [program] = argv
    if (env) environments.push(env)
    if (program === 'unshare') {
      for (const file of [argv[1]!, argv[2]!].map(option => option.replace(/^--\w+=/, ''))) {
        rmSync(file)
        // Only the device tells a file with a namespace from others.
        symlinkSync('/proc/self/ns/net', file)
      }
    }
    const call = env ? `${env['CNI_COMMAND']} ${program} ${env['CNI_IFNAME']}` : program
    calls.push(call)
    if (broken.has(call)) return { ok: false, stdout: '', stderr: 'broken' }
    const address = `10.0.${env?.['CNI_IFNAME']?.at(-1)}.2/24`
    const ips = /bridge|macvlan|tuning/.test(program) ? [{ address }] : undefined
    const dns = program === 'macvlan' ? { nameservers: ['10.9.9.9'] } : undefined
    return { ok: true, stdout: JSON.stringify({ ips, dns }), stderr: '' }
  }
  const plugins = { directories: ['/p'], find: (type: string) => type, run } as unknown as Plugins
  const root = `${top}/networks`
  const store = new NetworkStore({ root, plugins, unshare: 'unshare', umount: 'umount' })
  const networks = (owner = 'me') =>
    new Networks({
      store,
      configs: new NetworkConfigs(`${top}/configs`, log),
      plugins,
      owner,
      pause: async () => {},
      log,
      ...(dnsOf && { dnsOf }),
    })
  const left = () => readdirSync(root).toSorted()
  const text = (id: string, name: 'hosts' | 'hostname' | 'resolv.conf') =>
    readFileSync(store.path(id, name), 'utf8')
  return { root, log, calls, environments, broken, store, networks, left, text }
}

const commandOf = (pid: number): string => readFileSync(`/proc/${pid}/comm`, 'utf8').trim()

const WEB = { name: 'web' }
const DB = { name: 'db' }
const UP = ['unshare', 'ADD loopback lo', 'ADD bridge eth0', 'ADD tuning eth0']
const DOWN = ['DEL tuning eth0', 'DEL bridge eth0']
const GONE = ['umount', 'umount']

t.test('containers share a network until the last one leaves', async t => {
  const p = place(t)
  const networks = p.networks()
  const joined = await networks.join('a', 'a', [WEB, DB], 'box')
  t.same(p.calls, [...UP, 'ADD macvlan eth1'])
  const address = (ip_address: string) => [{ protocol: 'IPv4', ip_address }]
  t.same(joined, {
    id: 'a',
    infos: [
      { name: 'web', ip_addresses: address('10.0.0.2') },
      { name: 'db', ip_addresses: address('10.0.1.2') },
    ],
    interfaces: new Set(['eth0', 'eth1']),
    hasResolvConf: true,
  })
  t.match(
    p.environments,
    Array.from({ length: 4 }, () => ({ CNI_CONTAINERID: 'a', CNI_NETNS: p.store.path('a', 'ns') })),
  )
  t.match(p.text('a', 'hosts'), /\n10\.0\.0\.2 box\n$/)
  t.equal(p.text('a', 'hostname'), 'box\n')
  t.equal(p.text('a', 'resolv.conf'), 'nameserver 10.9.9.9\n')
  p.calls.length = 0
  t.equal(await networks.join('a', 'a.b', [WEB], 'other'), joined)
  await networks.leave('a')
  await networks.leave('a')
  await networks.leave('nobody')
  t.same(p.calls, [])
  await networks.leave('a.b')
  t.same(p.calls, ['DEL macvlan eth1', ...DOWN, ...GONE])
  t.match(p.environments.at(-1), { CNI_CONTAINERID: 'a', CNI_NETNS: p.store.path('a', 'ns') })
  t.same(p.left(), [])
})

t.test('a held network persists between containers', async t => {
  const p = place(t)
  const networks = p.networks()
  const release = networks.hold('a')
  await networks.join('a', 'a.b', [WEB], 'box')
  await networks.leave('a.b')
  await networks.join('a', 'a.c', [WEB], 'box')
  await networks.leave('a.c')
  t.same(p.calls, UP)
  release()
  await new Promise(resolve => setImmediate(resolve))
  await networks.join('a', 'a.d', [WEB], 'box')
  t.same(p.calls, [...UP, ...DOWN, ...GONE, ...UP], 'it is down before it is set up again')
  await networks.join('a', 'a.e', [WEB], 'box')
  p.calls.length = 0
  await Promise.race(['a.d', 'a.e'].map(member => networks.leave(member)))
  await networks.join('a', 'a.f', [WEB], 'box')
  t.same(p.calls, [...DOWN, ...GONE, ...UP])
  t.same(p.left(), ['a'])
})

t.test('a failed setup is rolled back, and a retry starts from scratch', async t => {
  const p = place(t)
  const networks = p.networks()
  for (const [index, call] of UP.entries()) {
    p.calls.length = 0
    p.broken.add(call)
    await t.rejects(networks.join('a', 'a', [WEB], 'box'), /broken/, call)
    t.same(p.calls, [...UP.slice(0, index + 1), ...DOWN, ...GONE])
    t.same(p.left(), [])
    p.broken.clear()
  }
  await networks.join('a', 'a', [WEB], 'box')
  t.same(p.left(), ['a'])
  await t.rejects(networks.join('b', 'b', [{ name: 'none' }], 'box'), /Unknown CNI network 'none'/)
  const mapped = { ...WEB, port_mappings: [{ host_port: 1, container_port: 1 }] }
  await t.rejects(networks.join('c', 'c', [mapped], 'box'), /'web' has no plugin that maps ports/)
  t.ok(await networks.join('d', 'd', [{ ...WEB, port_mappings: [] }], 'box'))
  t.same(p.left(), ['a', 'd'])
})

t.test('the next agent retries a failed detach', async t => {
  const p = place(t)
  const networks = p.networks()
  await networks.join('a', 'a', [WEB, DB], 'box')
  p.broken.add('DEL bridge eth0')
  p.calls.length = 0
  await networks.leave('a')
  t.same(p.calls, ['DEL macvlan eth1', ...DOWN, ...GONE], 'the others all the same')
  t.match(p.log.messages('error'), ['failed to detach container from network'])
  t.same(readdirSync(`${p.root}/a`), ['record'])
  p.broken.clear()
  await p.networks().collect(() => false)
  t.same(p.left(), [])
  await networks.join('b', 'b', [WEB], 'box')
  p.broken.add('umount')
  await networks.leave('b')
  t.equal(p.log.messages('error').length, 2)
  t.same(p.left(), ['b'])
})

t.test('the next agent removes unused networks, but not those of other agents', async t => {
  const p = place(t)
  const before = p.networks()
  for (const id of ['used', 'unused']) await before.join(id, id, [WEB], 'box')
  for (const owner of ['works', 'dead']) await p.networks(owner).join(owner, owner, [WEB], 'box')
  mkdirSync(`${p.root}/damaged`)
  for (const owner of ['me', 'works']) mkdirSync(`${p.root}/.${owner}.half`)
  const next = p.networks()
  t.equal(next.rejoin('nobody'), undefined)
  t.equal(next.rejoin('damaged'), undefined)
  t.match(next.rejoin('used.nested.deep'), { id: 'used', infos: [{ name: 'web' }] })
  // Plugins that the dead agent had started.
  const plugins = ['unused', 'used'].map(CNI_CONTAINERID =>
    spawn('/bin/sleep', ['1000'], { env: { CNI_CONTAINERID } }),
  )
  t.teardown(() => plugins.forEach(each => each.kill('SIGKILL')))
  await until(() => plugins.every(({ pid }) => commandOf(pid!) === 'sleep'), 'they run')
  await next.collect(owner => owner === 'works')
  await until(() => plugins[0]!.signalCode === 'SIGKILL', 'the one for nobody is killed')
  t.equal(plugins[1]!.signalCode, null)
  t.same(p.left(), ['.works.half', 'used', 'works'])
  await next.abandon(member => member === 'used.nested.deep')
  t.same(p.left(), ['.works.half', 'used', 'works'])
  await next.abandon(() => false)
  t.same(p.left(), ['.works.half', 'works'])
})

t.test('default name servers apply if the plugins return none', async t => {
  const p = place(t, network => (network === 'none' ? undefined : NAMES))
  const networks = p.networks()
  t.ok((await networks.join('a', 'a', [WEB], 'box')).hasResolvConf)
  t.equal(p.text('a', 'resolv.conf'), 'options ndots:2\nnameserver 10.0.0.53\n')
  await networks.join('b', 'b', [DB], 'box')
  t.equal(p.text('b', 'resolv.conf'), 'nameserver 10.9.9.9\n', 'its plugin names one')
  t.ok(p.networks().rejoin('a')?.hasResolvConf)
})

t.test('plans the launch of a container in its network', async t => {
  const p = place(t, () => NAMES)
  const networks = p.networks()
  const isolator = cniIsolator({
    networks,
    store: p.store,
    nsenter: 'nsenter',
    realPath: path => (path === '/etc/hostname' ? undefined : `/real${path}`),
    interfacesOf: () => 'eth0: 7 1\nlo: 9 9\n',
    check: async () => {},
    isAgentRunning: () => false,
    survives: () => true,
  })
  const config = (containerId: string, ...network_infos: NetworkInfo[]) => ({
    containerId,
    resources: { cpus: 1, memMb: 1 },
    limits: {},
    info: { type: 'MESOS' as const, network_infos },
    sandbox: '/box',
  })
  const none = emptyPlan()
  await isolator.prepare(config('none', {}), none)
  void isolator.replan!(config('none'), none)
  t.strictSame(none, emptyPlan(), "a container on the machine's network is as it was")
  const plan = emptyPlan()
  await isolator.prepare(config('a', WEB), plan)
  const at = (name: 'ns' | 'uts') => p.store.path('a', name)
  t.same(plan.network?.entrance, ['nsenter', `--net=${at('ns')}`, `--uts=${at('uts')}`, '--'])
  t.same([...plan.namespaces], ['mount'])
  t.same(plan.env, { LIBPROCESS_IP: '0.0.0.0' })
  const places = plan.mounts.map(({ at, ...mount }) => [
    at.path,
    'isReadOnly' in mount && mount.isReadOnly,
  ])
  t.same(places, [
    ['/real/etc/resolv.conf', true],
    ['/real/etc/hosts', true],
  ])
  t.equal(p.text('a', 'hostname'), 'a\n', 'its own id')
  const ofImage = emptyPlan()
  const parent = { id: 'a', info: config('a', WEB).info }
  await isolator.prepare({ ...config('a.b'), parent, rootfs: '/root' }, ofImage)
  t.same(ofImage.mounts.map(({ at: { path } }) => path).toSorted(), [
    '/etc/hostname',
    '/etc/hosts',
    '/etc/resolv.conf',
  ])
  const replanned = emptyPlan()
  void isolator.replan!(config('a'), replanned)
  t.same(replanned, plan)
  const statistics = {}
  void isolator.usage!('a', 1, statistics)
  void isolator.usage!('none', 1, statistics)
  t.match(statistics, { net_rx_bytes: 7, net_rx_packets: 1 })
  await isolator.cleanup!('a.b')
  await isolator.close!()
  t.same(p.left(), ['a'])
  const release = isolator.hold!('a')
  await isolator.cleanup!('a')
  t.same(p.left(), ['a'], 'it is held for the next container')
  release()
  await until(() => p.left().length === 0, 'nobody holds it')
  const after = {}
  void isolator.usage!('a', 1, after)
  t.same(after, {})
})

t.test('startup requires the loopback plugin, and logs the networks', async t => {
  const top = t.testdir({ plugins: {}, configs: { a: '{"name":"a","type":"bridge"}' }, run: {} })
  const log = collectingLogger()
  const flags = flagsOf(
    '--isolation=network/cni,filesystem/linux',
    `--network_cni_plugins_dir=/none:${top}/plugins`,
    `--network_cni_config_dir=${top}/configs`,
  )
  const rest = { runtimeDir: `${top}/run`, workDir: undefined, token: 'me', log }
  const isolator = startCni({ flags, ...rest })
  await t.rejects(async () => isolator.recover!(), { message: /has no plugin 'loopback'/ })
  writeFileSync(`${top}/plugins/loopback`, '#!/bin/sh\n', { mode: 0o755 })
  await isolator.recover!()
  t.match(log.records, [{ fields: { networks: 'a' }, message: 'loaded CNI networks' }])
})

t.test('handles changed, invalid and duplicate network files', async t => {
  const file = (name: string) => JSON.stringify({ name, type: 'bridge' })
  const top = t.testdir({
    b: file('one'),
    c: file('one'),
    '.d': file('no'),
    'e~': file('no'),
    f: '{',
  })
  mkdirSync(`${top}/directory`)
  const log = collectingLogger()
  const configs = new NetworkConfigs(top, log)
  t.equal((await configs.find('one')).name, 'one')
  t.same(configs.names, ['one'])
  const said = [
    'ignoring duplicate CNI network configuration',
    'ignoring invalid CNI network configuration',
  ]
  t.same(log.messages('error'), said)
  await t.rejects(configs.find('no'), { code: 'not_found', message: "Unknown CNI network 'no'" })
  writeFileSync(`${top}/b`, file('two'))
  t.equal((await configs.find('one')).name, 'one', 'of the other file')
  t.equal((await configs.find('two')).name, 'two')
  const { length } = log.messages('error')
  await configs.find('two')
  t.equal(log.messages('error').length, length, 'a known file is all that is read')
  writeFileSync(`${top}/b`, `${file('two')}${' '.repeat(2 ** 20)}`)
  await t.rejects(configs.find('two'), /Unknown/)
  const nowhere = new NetworkConfigs(`${top}/none`, log)
  await t.rejects(nowhere.find('one'), /failed to read --network_cni_config_dir/)
})

t.test('enforces the limits on ports, networks and mappings', t => {
  const resources = parseResources('cpus:100000;ports:[1000-2000]').list()
  const why = (network_infos: NetworkInfo[], hostname?: string) =>
    whyMalformedNetworks({ type: 'MESOS', network_infos, ...(hostname && { hostname }) }, resources)
  const mapped = (...ports: [number, number][]) => [
    {
      ...WEB,
      port_mappings: ports.map(([host_port, container_port]) => ({ host_port, container_port })),
    },
  ]
  const many = (count: number) => Array.from({ length: count }, (_, i) => ({ name: `n${i}` }))
  t.equal(why(many(16)), undefined)
  t.match(why(many(17)), /at most 16 networks/)
  t.equal(why(mapped([1000, 1], [2000, 65_535])), undefined)
  t.match(why(mapped([1000, 1], [999, 1])), /Port \[999\]/)
  t.match(why(mapped([2001, 1])), /Port \[2001\]/)
  t.match(why(mapped([1000, 65_536])), /'65536' is not a valid container port/)
  const ports = Array.from({ length: 257 }, (_, i): [number, number] => [1000 + i, 80])
  t.equal(why(mapped(...ports.slice(1))), undefined)
  t.match(why(mapped(...ports)), /can map at most 256 ports/)
  t.equal(why([WEB], 'h'.repeat(64)), undefined)
  t.equal(why([WEB], 'h'), undefined)
  for (const name of ['h'.repeat(65), '-h', 'h-'])
    t.match(why([WEB], name), /is not a valid hostname/)
  t.equal(why([{ ...WEB, ip_addresses: [{ protocol: 'IPv6' }] }]), undefined)
  t.end()
})
