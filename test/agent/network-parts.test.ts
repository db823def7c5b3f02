// The parts of network/cni one by one. No plugin runs, and no namespace is made.

import fs, {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { dirname } from 'node:path'
import t, { type Test } from 'tap'
import { attach } from '../../src/agent/containers/networks/attach.ts'
import { parseNetworkConfig } from '../../src/agent/containers/networks/config.ts'
import { NetworkConfigs } from '../../src/agent/containers/networks/configs.ts'
import { cniErrors } from '../../src/agent/containers/networks/flags.ts'
import { addNetworkUsage } from '../../src/agent/containers/networks/net-dev.ts'
import { resolvText } from '../../src/agent/containers/networks/network-files.ts'
import { NetworkStore } from '../../src/agent/containers/networks/network-store.ts'
import { type Answer, Plugins, type Run } from '../../src/agent/containers/networks/plugins.ts'
import { parseError, parseResult } from '../../src/agent/containers/networks/result.ts'
import { startCni } from '../../src/agent/containers/networks/start.ts'
import type { ContainerConfig } from '../../src/agent/containers/spec/container.ts'
import { emptyPlan } from '../../src/agent/containers/spec/launch-plan.ts'
import { inRoot } from '../../src/agent/containers/spec/mount.ts'
import { survivesPath } from '../../src/agent/machine/disk/paths.ts'
import { silentLogger } from '../../src/base/log.ts'
import { flagsOf } from './flags.ts'
import {
  type Child,
  opened,
  PretendedMachine,
  replace,
  START,
  stateOf,
  turns,
} from './pretended-machine.ts'

const network = (more: object) =>
  parseNetworkConfig(JSON.stringify({ name: 'n', type: 'bridge', ...more }))

t.test('validates names and versions in a network configuration', t => {
  for (const name of ['a', '0', 'A_b.c-9', 'x'.repeat(128)]) t.equal(network({ name }).name, name)
  for (const name of ['', '-a', '.a', 'a b', 'a/b', 'x'.repeat(129)]) {
    t.throws(() => network({ name }), { message: /is not a valid name/ }, name)
  }
  for (const cniVersion of ['1.0', 'v1.0.0', '1.0.0x', '1.x.0', '1.0.x']) {
    t.throws(() => network({ cniVersion }), { message: /is not a valid version/ }, cniVersion)
  }
  const chosen: [string, string[], string][] = [
    ['10.20.30', [], '10.20.30'],
    ['0.3.1', ['1.1.0', '0.4.0'], '1.1.0'],
    ['1.1.0', ['0.3.1', '1.2.0', '1.0.0'], '1.1.0'],
    ['1.2.0', ['0.4.0', '0.10.0', '0.3.1'], '0.10.0'],
    ['1.3.0', ['1.2.0'], '1.3.0'],
  ]
  for (const [cniVersion, cniVersions, used] of chosen) {
    t.equal(network({ cniVersion, cniVersions }).cniVersion, used)
  }
  const plugins = (length: number) => Array.from({ length }, () => ({ type: 'p' }))
  t.equal(network({ plugins: plugins(32) }).plugins.length, 32)
  t.throws(() => network({ plugins: plugins(33) }), { code: 'invalid_value' })
  for (const text of ['null', '7', '"plugins"', '{']) {
    t.throws(() => parseNetworkConfig(text), { code: 'invalid_value' }, text)
  }
  t.end()
})

t.test('parses addresses and errors in plugin output', t => {
  const ips = (...all: string[]) =>
    parseResult(JSON.stringify({ ips: all.map(address => ({ address })) }))
  for (const good of ['10.0.0.1', '10.0.0.1/8', 'fd00::1/128']) t.ok(ips(good), good)
  for (const bad of ['x/8', '10.0.0.1/', '10.0.0.1/x', '10.0.0.1/1234', '10.0.0.1/8/8']) {
    t.equal(ips(bad), undefined, bad)
  }
  t.ok(ips(...Array<string>(64).fill('10.0.0.1')))
  t.equal(ips(...Array<string>(65).fill('10.0.0.1')), undefined)
  for (const bad of ['{"ip4":{}}', '{"ip6":{"ip":"x"}}', '{"ips":[{}]}']) {
    t.equal(parseResult(bad), undefined, bad)
  }
  t.equal(parseError(JSON.stringify({ code: 1, msg: 'x'.repeat(2_000) }))?.message.length, 1_000)
  t.equal(parseError('{"msg":"no code"}'), undefined)
  t.end()
})

t.test('resolv.conf omits empty settings', t => {
  const dns = (more: object) => ({ dns: { nameservers: ['a'], search: [], options: [], ...more } })
  t.equal(resolvText([dns({})]), 'nameserver a\n')
  t.equal(resolvText([{}, dns({ nameservers: [], domain: 'd' })]), undefined)
  t.equal(
    resolvText([dns({ domain: 'c' }), dns({ domain: 'd' }), dns({ domain: '' }), dns({})]),
    `domain d\n${'nameserver a\n'.repeat(4)}`,
  )
  t.end()
})

t.test('parses /proc/net/dev with any spacing and with missing columns', t => {
  const statistics = { net_rx_bytes: 1 }
  const text = 'x eth0: 9 9\neth0:10  20\n    eth1:    100    200 3\n'
  addNetworkUsage(text, new Set(['eth0', 'eth1']), statistics)
  t.match(statistics, { net_rx_bytes: 111, net_rx_packets: 220, net_rx_errors: 3, net_tx_bytes: 0 })
  t.end()
})

t.test('validates network flags', t => {
  t.throws(() => flagsOf('--network_cni_plugins_dir=/a:b'), { message: /absolute path/ })
  const flags = flagsOf('--network_cni_plugins_dir=/a::/b:')
  t.equal(cniErrors(flags).length, 1)
  t.strictSame(cniErrors({ ...flags, isolation: 'unknown' }), [])
  t.end()
})

t.test('truncates and trims the error of a plugin', async t => {
  const failing = (stdout: string, stderr = '') => {
    const plugins = { directories: [], find: String, run: async () => ({ stdout, stderr }) }
    const one = { ifName: 'eth0', info: {}, config: network({}) }
    return attach(plugins as never, { id: 'c', netns: '/ns' }, one, async () => {})
  }
  await t.rejects(failing(' no \n'), { code: 'internal', message: /ADD: no$/ })
  await t.rejects(failing('', 'bad'), { message: /ADD: bad$/ })
  await t.rejects(failing('x'.repeat(999), 'bad'), { message: /ADD: bad; x{995}$/ })
})

t.test('reads network files in name order, up to a size limit', async t => {
  const file = (name: string, size = 0) => JSON.stringify({ name, type: 'p' }).padEnd(size)
  const top = t.testdir({ a: file('a', 2 ** 20), b: file('b', 2 ** 20 + 1), c: file('c') })
  const readdir = replace(t, fs.promises, 'readdir', async (path: string) =>
    (await readdir(path, { withFileTypes: true })).toReversed(),
  )
  const configs = new NetworkConfigs(top, silentLogger)
  await configs.load()
  t.strictSame(configs.names, ['a', 'c'])
  t.strictSame(opened(top), [])
  writeFileSync(`${top}/d`, file('d'))
  await configs.find('c')
  t.strictSame(configs.names, ['a', 'c'], 'a known network is read alone')
})

function answer(child: Child, code: number, stdout = '', stderr = ''): void {
  child.stdout.end(stdout)
  child.stderr.end(stderr)
  setImmediate(() => {
    child.exit(code)
    child.emit('close')
  })
}

t.test('runs eight plugins concurrently, with time and output limits', async t => {
  const machine = new PretendedMachine(t)
  const plugins = new Plugins([], '/path')
  const runs = Array.from({ length: 9 }, () => plugins.run({ argv: ['p'], env: { A: 'b' } }))
  await turns()
  t.strictSame(machine.time.due, Array<number>(8).fill(60_000))
  const [first, second, third] = machine.children as [Child, Child, Child]
  t.strictSame(first.options.env, { PATH: '/path', A: 'b' })
  answer(first, 0, 'out', ' note\n')
  t.strictSame(await runs[0], { ok: true, stdout: 'out', stderr: 'note' })
  answer(second, 0, 'x'.repeat(2 ** 20))
  t.equal((await runs[1])?.ok, true)
  answer(third, 0, 'x'.repeat(2 ** 20 + 1), 'note')
  t.strictSame(await runs[2], { ok: false, stdout: '', stderr: 'it said too much; note' })
  t.equal(machine.children.length, 9)
})

function storeAt(root: string) {
  const its = { ran: [] as Run[], answer: { ok: true, stdout: '', stderr: '' } as Answer }
  const run = async (asked: Run) => {
    its.ran.push(asked)
    return its.answer
  }
  const options = { root, plugins: { run } as Plugins, unshare: 'unshare', umount: 'umount' }
  return { its, store: new NetworkStore(options) }
}

const RECORD = { owner: 'me', hostname: 'h', attachments: [] }

t.test('network records are readable only by root, and incomplete ones are removed', async t => {
  const top = t.testdir({ cni: { '.me.x': { record: '' }, '.other.y': {} } })
  t.strictSame(storeAt(`${top}/none`).store.list(), [])
  const { store } = storeAt(`${top}/cni`)
  const flushed: unknown[] = []
  const write = replace(t, fs.promises, 'writeFile', (path: string, text: string, how: never) => {
    flushed.push((how as { flush?: boolean }).flush)
    return write(path, text, how)
  })
  for (const hostname of ['h', 'i']) {
    await store.write('c', { ...RECORD, hostname })
    t.strictSame(store.read('c'), { ...RECORD, hostname })
    t.equal(statSync(store.path('c', 'record')).mode & 0o777, 0o600)
  }
  t.strictSame(flushed, [true, true])
  t.strictSame(store.list(), ['c'])
  await store.sweep('me')
  t.strictSame(readdirSync(`${top}/cni`).toSorted(), ['.other.y', 'c'])
  writeFileSync(store.path('c', 'record'), '{"owner":"me"}')
  t.equal(store.read('c'), undefined)
})

t.test('mounts namespaces on files, and unmounts only existing ones', async t => {
  const top = t.testdir({ c: { record: '', hosts: '' } })
  const { store, its } = storeAt(top)
  const { signal } = new AbortController()
  await store.makeNamespaces('c', 'name', signal)
  const [{ argv, stop }] = its.ran.splice(0) as [Run]
  t.strictSame(argv.slice(0, 3), ['unshare', `--net=${top}/c/ns`, `--uts=${top}/c/uts`])
  t.strictSame([argv.at(-1), stop === signal], ['name', true])
  t.strictSame(readdirSync(`${top}/c`).toSorted(), ['hosts', 'ns', 'record', 'uts'])
  t.equal(await store.namespace('c'), undefined)
  t.equal(await store.namespace('unknown'), undefined)
  const stat = replace(t, fs.promises, 'stat', (path: string) =>
    stat(path.endsWith('/c/ns') && existsSync(path) ? '/proc/self/ns/net' : path),
  )
  t.equal(await store.namespace('c'), `${top}/c/ns`)
  its.answer = { ok: false, stdout: '', stderr: 'busy' }
  await t.rejects(store.remove('c', true), { message: /failed to unmount '.*': busy$/ })
  t.strictSame(its.ran.splice(0), [{ argv: ['umount', '-l', `${top}/c/ns`] }])
  await t.rejects(store.makeNamespaces('c', 'name'), {
    message: /failed to create a network namespace: busy$/,
  })
  its.answer = { ...its.answer, ok: true }
  await store.remove('c', true)
  t.strictSame(readdirSync(`${top}/c`), ['record'])
  await store.remove('c', false)
  await store.remove('c', false)
  t.strictSame(readdirSync(top), [])
})

t.test('kills the plugins of a dead agent, retrying for five seconds', async t => {
  const machine = new PretendedMachine(t)
  const environments: Record<string, string> = {
    [machine.add('first')]: 'CNI_CONTAINERID=one\0A=b\0',
    [machine.add('second')]: 'A=b\0CNI_CONTAINERID=one\0',
    [machine.add('of another')]: 'CNI_CONTAINERID=one2\0',
    [machine.add('no plugin')]: 'MY_CNI_CONTAINERID=one\0',
    '1x': 'CNI_CONTAINERID=one\0',
    x1: 'CNI_CONTAINERID=one\0',
  }
  replace(t, fs.promises, 'readdir', async () => ['4999999', ...Object.keys(environments)])
  replace(t, fs.promises, 'readFile', async (path: string) => {
    return environments[path.split('/')[2]!] ?? Promise.reject(new Error('gone'))
  })
  const { store } = storeAt(machine.top)
  const ending = store.endPlugins(new Set(['one']))
  await machine.time.pass(4_990)
  t.equal(await stateOf(ending), 'pending')
  const signals = machine.signals()
  t.strictSame([...new Set(signals)], ['SIGKILL first', 'SIGKILL second'])
  t.equal(signals.length, 1_000)
  await machine.time.pass(10)
  t.equal(await stateOf(ending), undefined)
  t.equal(await stateOf(store.endPlugins(new Set(['two']))), undefined)
  t.strictSame(machine.signals(), [])
})

/** A container `c` joins the network `n`, whose plugin answers at once. */
async function joined(t: Test, more: object, ...argv: string[]) {
  const machine = new PretendedMachine(t, {
    plugins: {},
    configs: { n: '{"name":"n","type":"bridge"}' },
  })
  const { top } = machine
  for (const name of ['bridge', 'loopback']) {
    writeFileSync(`${top}/plugins/${name}`, '', { mode: 0o755 })
  }
  machine.onSpawn = child => answer(child, 0, '{"ips":[{"address":"10.0.0.2/8"}]}')
  machine.show('/etc/hostname')
  const flags = flagsOf(
    `--network_cni_plugins_dir=${top}/plugins`,
    `--network_cni_config_dir=${top}/configs`,
    ...argv,
  )
  const places = { runtimeDir: `${top}/run`, workDir: `${top}/work` }
  const isolator = startCni({ flags, ...places, token: 'me', log: silentLogger, ...more })
  const info = { type: 'MESOS', network_infos: [{ name: 'n' }] }
  const plan = emptyPlan()
  await isolator.prepare({ containerId: 'c', info } as ContainerConfig, plan)
  const pid = machine.add('task')
  machine.show(`/proc/${pid}/net/dev`, 'eth0: 5\nlo: 7\n')
  const received = () => {
    const statistics: { net_rx_bytes?: number } = {}
    void isolator.usage!('c', pid, statistics)
    return statistics.net_rx_bytes
  }
  return { machine, top, isolator, plan, received }
}

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin'

t.test('by default network state is in the runtime directory, and traffic is measured', async t => {
  const { machine, top, isolator, plan, received } = await joined(t, {})
  const directory = `${top}/run/isolators/network/cni/c`
  t.match(JSON.parse(readFileSync(`${directory}/record`, 'utf8')), { owner: 'me' })
  t.equal(machine.children[0]?.options.env?.['PATH'], PATH)
  const at = inRoot(fs.realpathSync('/etc/hosts'))
  t.strictSame(
    plan.mounts,
    [{ kind: 'bind', isFile: true, source: `${directory}/hosts`, at, isReadOnly: true }],
    'a file that the machine lacks is not made',
  )
  t.equal(received(), 5)
  await isolator.close!()
  t.notOk(existsSync(directory), 'the container ends with its agent')
})

t.test('flags move network state, disable statistics and set name servers', async t => {
  const dns = '{"mesos":[{"network_mode":"CNI","dns":{"nameservers":["10.0.0.9"]}}]}'
  const { machine, top, received } = await joined(
    t,
    { path: '/mine' },
    '--network_cni_root_dir_persist',
    '--no-network_cni_metrics',
    `--default_container_dns=${dns}`,
  )
  const resolv = readFileSync(`${top}/work/isolators/network/cni/c/resolv.conf`, 'utf8')
  t.equal(resolv, 'nameserver 10.0.0.9\n')
  t.equal(machine.children[0]?.options.env?.['PATH'], `/mine:${PATH}`)
  t.equal(received(), undefined)
})

t.test('collects networks except those of surviving containers and running agents', async t => {
  const { machine, top, isolator } = await joined(t, {})
  const root = `${top}/run/isolators/network/cni`
  const write = (path: string, text: string) => {
    mkdirSync(dirname(path), { recursive: true })
    writeFileSync(path, text)
  }
  for (const owner of ['dead', 'alive']) {
    write(`${root}/${owner}/record`, JSON.stringify({ ...RECORD, owner }))
  }
  write(`${top}/run/guards/alive`, `${machine.add('guard')} ${START}\n`)
  write(survivesPath(`${top}/run`, 'c'), 'me')
  await isolator.recovered!()
  await isolator.close!()
  t.strictSame(readdirSync(root).toSorted(), ['alive', 'c'])
})
