// How the agent handles the plugin responses that the CNI specification allows. Plugins are mocked.

import { chmodSync } from 'node:fs'
import t from 'tap'
import { addLoopback, attach, detach } from '../../../../src/agent/containers/networks/attach.ts'
import { isAtLeast, parseNetworkConfig } from '../../../../src/agent/containers/networks/config.ts'
import {
  type PluginOutput,
  Plugins,
  type Run,
} from '../../../../src/agent/containers/networks/plugins.ts'
import { type Child, PretendedMachine, turns } from '../../fake-host.ts'

const TO = { id: 'c1', netns: '/run/c1/ns' }
const config = parseNetworkConfig(
  '{"name":"n","cniVersion":"1.0.0","plugins":[{"type":"bridge"},{"type":"tuning"}]}',
)
const attachment = { ifName: 'eth0', info: { name: 'n' }, config }

const says = (stdout: object, ok = true): PluginOutput => ({
  ok,
  stdout: JSON.stringify(stdout),
  stderr: '',
})

/** Plugins that give these answers, one after the other, and the calls that they got. */
function plugins(...answers: PluginOutput[]) {
  const calls: string[] = []
  const inputs: { prevResult?: object }[] = []
  const runs: Run[] = []
  const run = async (asked: Run): Promise<PluginOutput> => {
    const { argv, env, input } = asked
    runs.push(asked)
    calls.push(`${env?.['CNI_COMMAND']} ${argv[0]}`)
    inputs.push(JSON.parse(input!))
    return answers.shift() ?? says({})
  }
  const all = { directories: ['/p', '/q'], find: (type: string) => type, run } as unknown as Plugins
  return { all, calls, inputs, runs }
}

t.test('the next plugin gets a result with a version', async t => {
  const { all, inputs } = plugins(says({ ips: [{ address: '10.0.0.2/24' }] }))
  await attach(all, TO, attachment, async () => {})
  const prevResult = { cniVersion: '1.0.0', ips: [{ address: '10.0.0.2/24' }] }
  t.match(inputs, [{}, { prevResult }])
})

t.test('plugins receive the command, the container id and the namespace path', async t => {
  const { all, inputs, runs } = plugins()
  const { signal } = new AbortController()
  await addLoopback(all, TO, signal)
  await attach(all, TO, attachment, async () => {}, signal)
  await detach(all, { ...TO, netns: undefined }, attachment)
  const env = {
    CNI_CONTAINERID: 'c1',
    CNI_ARGS: 'IgnoreUnknown=1',
    CNI_PATH: '/p:/q',
    CNI_NETNS: '/run/c1/ns',
    CNI_IFNAME: 'eth0',
  }
  const { CNI_NETNS: _, ...without } = env
  t.strictSame(
    runs.map(run => run.env),
    [
      { ...env, CNI_COMMAND: 'ADD', CNI_IFNAME: 'lo' },
      ...Array.from({ length: 2 }, () => ({ ...env, CNI_COMMAND: 'ADD' })),
      ...Array.from({ length: 2 }, () => ({ ...without, CNI_COMMAND: 'DEL' })),
    ],
  )
  t.strictSame(inputs[0], { cniVersion: '0.3.1', name: 'loopback', type: 'loopback' })
  t.strictSame(
    runs.map(({ stop }) => stop),
    [signal, signal, signal, undefined, undefined],
    'what is undone is undone completely',
  )
  const refuses = plugins({ ok: false, stdout: ' {"code":7,', stderr: 'killed' })
  await t.rejects(addLoopback(refuses.all, TO), {
    code: 'internal',
    message: `The CNI plugin 'loopback' of network 'loopback' failed to ADD: killed; {"code":7,`,
  })
})

t.test('DEL receives the result of ADD since version 0.4.0', async t => {
  const result = { ips: [{ address: '10.0.0.2/24' }] }
  for (const [cniVersion, knows] of [
    ['0.3.1', false],
    ['0.4.0', true],
    ['1.0.0', true],
  ] as const) {
    const { all, inputs } = plugins()
    await detach(all, TO, { ...attachment, config: { ...config, cniVersion }, result })
    const prevResult = knows ? result : undefined
    t.strictSame(
      inputs.map(input => input.prevResult),
      [prevResult, prevResult],
      cniVersion,
    )
  }
  const cases: [string, string, boolean][] = [
    ['1.2.3', '1.2.3', true],
    ['1.2.4', '1.2.3', true],
    ['1.2.2', '1.2.3', false],
    ['1.10.0', '1.9.9', true],
    ['0.9.9', '1.0.0', false],
    ['2.0.0', '1.9.9', true],
  ]
  for (const [version, wanted, is] of cases) t.equal(isAtLeast(version, wanted), is, version)
})

t.test('retries a plugin that returns "try again later"', async t => {
  const later = says({ code: 11, msg: 'no lease yet' }, false)
  const { all, calls } = plugins(later, says({}), says({}))
  const pauses: number[] = []
  await attach(all, TO, attachment, async ms => void pauses.push(ms))
  t.strictSame(pauses, [1_000])
  t.strictSame(calls, ['ADD bridge', 'DEL tuning', 'DEL bridge', 'ADD bridge', 'ADD tuning'])
  const never = { directories: [], find: String, run: async () => later } as unknown as Plugins
  pauses.length = 0
  await t.rejects(
    attach(never, TO, attachment, async ms => void pauses.push(ms)),
    /no lease yet \(code 11\)/,
  )
  t.strictSame(pauses, [1_000, 2_000, 4_000, 8_000])
  await t.rejects(
    attach(never, TO, attachment, async ms => void pauses.push(ms), AbortSignal.abort()),
    /no lease yet/,
  )
  t.equal(pauses.length, 4, 'nobody waits for a container that is not wanted')
  const broken = plugins(says({ code: 7, msg: 'no bridge' }, false))
  await t.rejects(
    attach(broken.all, TO, attachment, async () => {}),
    /no bridge/,
  )
  t.equal(broken.calls.length, 1, 'any other error is final')
  const odd = plugins({ ok: true, stdout: 'done', stderr: '' })
  await t.rejects(
    attach(odd.all, TO, attachment, async () => {}),
    /'bridge' of network 'n' returned no valid result$/,
  )
})

t.test('DEL succeeds if the plugin does not know the container', async t => {
  const unknown = says({ code: 3, msg: 'unknown container' }, false)
  const { all } = plugins(unknown, says({ code: 5, msg: 'I/O' }, false))
  const problems = await detach(all, TO, attachment)
  t.match(problems, [/'bridge'.* failed to DEL: I\/O/])
  t.equal(problems.length, 1)
})

t.test('uses the first directory in which a plugin is executable', async t => {
  const script = (answer: string): string => `#!/bin/sh\n${answer}\n`
  const top = t.testdir({
    one: { bridge: 'no program' },
    two: { bridge: script('cat; echo " $MINE"'), refuses: script('echo why >&2; exit 3') },
    three: { bridge: script('exit 1') },
  })
  for (const name of ['two/bridge', 'two/refuses', 'three/bridge']) {
    chmodSync(`${top}/${name}`, 0o755)
  }
  const all = new Plugins(
    ['one', 'two', 'three'].map(name => `${top}/${name}`),
    '/usr/bin:/bin',
  )
  t.equal(all.find('bridge'), `${top}/two/bridge`)
  t.throws(() => all.find('tuning'), {
    name: 'UserError',
    message: `CNI plugin 'tuning' not found in ${top}/one:${top}/two:${top}/three`,
  })
  const run = (name: string): Promise<PluginOutput> =>
    all.run({ argv: [all.find(name)], input: 'hello', env: { MINE: 'yes' } })
  t.strictSame(await run('bridge'), { ok: true, stdout: 'hello yes\n', stderr: '' })
  t.strictSame(await run('refuses'), { ok: false, stdout: '', stderr: 'why' })
})

const network = (more: object) =>
  parseNetworkConfig(JSON.stringify({ name: 'n', type: 'bridge', ...more }))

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
  t.strictSame(await runs[2], {
    ok: false,
    stdout: '',
    stderr: 'the command printed too much output; note',
  })
  t.equal(machine.children.length, 9)
})
