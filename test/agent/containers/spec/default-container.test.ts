// Defaults for containers: --default_container_info and --default_container_dns.

import t from 'tap'
import * as v from 'valibot'
import {
  type ContainerDns,
  defaultContainerErrors,
  dnsFor,
  groupWithDefaultContainer,
} from '../../../../src/agent/containers/spec/default-container.ts'
import { Dns } from '../../../../src/agent/containers/spec/dns.ts'
import { parseIsolation, type Isolation } from '../../../../src/agent/containers/spec/isolation.ts'
import { agentFlags } from '../../../../src/agent/flags.ts'
import { parseFlags, printableFlags } from '../../../../src/base/flags.ts'
import type { ContainerInfo } from '../../../../src/messages/container.ts'
import { flagsOf } from '../../flags.ts'
import { AWARE, command, custom, podExecutor, type Scene, scene } from '../../world.ts'

const VOLUME = { container_path: '/tmp', host_path: 'tmp', mode: 'RW' as const }
const PRIVATE_TMP: ContainerInfo = {
  type: 'MESOS',
  volumes: [VOLUME],
  network_infos: [{ name: 'net1' }],
}
const isolation = parseIsolation('filesystem/linux,network/cni') as Isolation

const containerOf = (s: Scene, id: string): ContainerInfo | undefined =>
  s.processes.launched.findLast(
    ({ spec }) => spec.env['MESOS_TASK_ID'] === id || spec.env['MESOS_EXECUTOR_ID'] === id,
  )!.spec.container

t.test('a task without a container gets the default one', async t => {
  const s = await scene({ options: { defaultContainer: PRIVATE_TMP, isolation } })
  s.master.run(AWARE, command('plain', 'true'))
  await s.reaches('plain', 'TASK_FINISHED')
  t.strictSame(containerOf(s, 'plain'), PRIVATE_TMP)
  const own: ContainerInfo = { type: 'MESOS' }
  s.master.run(AWARE, command('own', 'true', { container: own }))
  await s.reaches('own', 'TASK_FINISHED')
  t.strictSame(containerOf(s, 'own'), own)
  s.master.run(AWARE, custom('t1', 'ex'))
  await s.world.advance(1_000)
  t.strictSame(containerOf(s, 'ex'), PRIVATE_TMP, 'executors have one, too')
})

t.test('in a task group the executor gets the default network, and each task the rest', async t => {
  const s = await scene({ options: { defaultContainer: PRIVATE_TMP, isolation } })
  s.master.runGroup(AWARE, podExecutor(), [command('a', 'true')])
  await s.reaches('a', 'TASK_FINISHED')
  const { spec } = s.processes.launched.at(-1)!
  t.strictSame(spec.container, { type: 'MESOS', volumes: [VOLUME] })
  t.strictSame(spec.parent?.info, { type: 'MESOS', network_infos: [{ name: 'net1' }] })
  const docker: ContainerInfo = { type: 'DOCKER', docker: { image: 'box' } }
  const other = await scene({ options: { defaultContainer: docker } })
  other.master.runGroup(AWARE, podExecutor(), [command('a', 'true')])
  await other.reaches('a', 'TASK_FINISHED')
  t.equal(other.processes.launched.at(-1)!.spec.container, undefined, "groups are not Docker's")
})

const errors = (...argv: string[]): string => {
  const parsed = parseFlags(agentFlags, {
    argv: ['--master=a:1', ...argv],
    env: {},
    readFile: () => '',
  })
  return (parsed.ok ? defaultContainerErrors(parsed.values) : parsed.errors).join('\n')
}

t.test('the flags are shown without the secrets of the default container', t => {
  const image = { type: 'DOCKER', docker: { name: 'x', config: { value: { data: 'c2VjcmV0' } } } }
  const flag = `--default_container_info=${JSON.stringify({ type: 'MESOS', mesos: { image } })}`
  const parsed = parseFlags(agentFlags, {
    argv: ['--master=a:1', flag],
    env: {},
    readFile: () => '',
  })
  const shown = parsed.ok && printableFlags(agentFlags, parsed.values)['default_container_info']
  t.match(shown, /"name":"x"/)
  t.notMatch(shown, /c2VjcmV0/)
  t.end()
})

t.test('an agent refuses to start with defaults that it does not support', async t => {
  const info = `--default_container_info=${JSON.stringify(PRIVATE_TMP)}`
  t.equal(errors('--isolation=filesystem/linux,network/cni', info), '')
  t.match(errors(info), /'--default_container_info': this agent does not support .*volume/)
  t.match(
    errors(info, '--isolation=filesystem/linux'),
    /does not support container networks without the isolator 'network\/cni'/,
  )
  t.match(errors('--default_container_info={"type":"JAIL"}'), /default_container_info': type: /)
  const docker = '--default_container_info={"type":"DOCKER","docker":{"image":"box"}}'
  t.match(errors(docker), /needs 'docker' in --containerizers/)
  t.equal(errors(docker, '--containerizers=docker,mesos'), '')
  t.match(
    errors('--containerizers=docker', '--default_container_info={"type":"DOCKER"}'),
    /with an image/,
  )
})

t.test('selects DNS settings by network name, then by mode', async t => {
  const [one, other] = ['10.0.0.1', '10.0.0.2'].map(server => ({
    nameservers: [server],
    search: [],
    options: [],
  }))
  const entries: ContainerDns['mesos'] = [
    { network_mode: 'CNI', dns: other! },
    { network_mode: 'CNI', network_name: 'net1', dns: one! },
  ]
  t.equal(dnsFor(entries, 'CNI', 'net1'), one)
  t.equal(dnsFor(entries, 'CNI', 'net2'), other)
  t.equal(dnsFor(entries.slice(1), 'CNI', 'net2'), undefined)
  t.equal(dnsFor(entries, 'BRIDGE', 'bridge'), undefined)
  const flag = (dns: object): string => `--default_container_dns=${JSON.stringify(dns)}`
  const cni = { network_mode: 'CNI', dns: { nameservers: ['10.0.0.53'] } }
  const bridge = { ...cni, network_mode: 'BRIDGE' }
  t.match(errors(flag({ mesos: [cni] })), /requires the isolator 'network\/cni'/)
  t.match(errors(flag({ docker: [bridge] })), /requires 'docker' in/)
  const both = ['--isolation=network/cni', '--containerizers=docker,mesos']
  t.equal(errors(flag({ mesos: [cni], docker: [bridge] }), ...both), '')
  const named = { ...cni, network_mode: 'USER', network_name: 'x' }
  t.equal(errors(flag({ docker: [named, { ...named, network_name: 'y' }, bridge] }), ...both), '')
  const wrong: [object, RegExp][] = [
    [{ mesos: [cni, cni] }, /duplicate entry 'CNI'/],
    [{ mesos: [bridge] }, /mesos.0.network_mode: /],
    [{ docker: [{ ...bridge, network_name: 'x' }] }, /BRIDGE must not have a network_name/],
    [{ docker: [{ ...bridge, dns: { domain: 'x.org' } }] }, /Docker does not support `domain`/],
    [{ mesos: [{ ...cni, dns: { nameservers: ['a b'] } }] }, /is not valid in resolv.conf/],
  ]
  for (const [dns, why] of wrong) t.match(errors(flag(dns), ...both), why)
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
  const of = (more: object) => groupWithDefaultContainer(executor, [], { type: 'MESOS', ...more })
  t.strictSame(of({}).executor.container, { type: 'MESOS' })
  t.strictSame(of({ hostname: 'h' }).executor.container, { type: 'MESOS', hostname: 'h' })
  t.end()
})
