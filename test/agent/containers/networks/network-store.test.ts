// Records and namespaces of container networks, with mocked commands.

import fs, { existsSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { NetworkStore } from '../../../../src/agent/containers/networks/network-store.ts'
import {
  type PluginOutput,
  Plugins,
  type Run,
} from '../../../../src/agent/containers/networks/plugins.ts'
import { PretendedMachine, replace, stateOf } from '../../fake-host.ts'

function storeAt(root: string) {
  const its = { ran: [] as Run[], answer: { ok: true, stdout: '', stderr: '' } as PluginOutput }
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
  await store.createNamespaces('c', 'name', signal)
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
  await t.rejects(store.createNamespaces('c', 'name'), {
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
  const ending = store.killPlugins(new Set(['one']))
  await machine.time.pass(4_990)
  t.equal(await stateOf(ending), 'pending')
  const signals = machine.signals()
  t.strictSame([...new Set(signals)], ['SIGKILL first', 'SIGKILL second'])
  t.equal(signals.length, 1_000)
  await machine.time.pass(10)
  t.equal(await stateOf(ending), undefined)
  t.equal(await stateOf(store.killPlugins(new Set(['two']))), undefined)
  t.strictSame(machine.signals(), [])
})
