import t from 'tap'
import { agentFlags } from '../../src/agent/flags.ts'
import { masterAddress } from '../../src/messages/master-address.ts'
import {
  agentResources,
  type Machine,
  machineResources,
} from '../../src/agent/machine/default-resources.ts'
import { clusterTokens } from '../../src/agent/executors/tokens.ts'
import { agentOptions } from '../../src/agent/options.ts'
import { DEFAULT_SETTINGS } from '../../src/agent/state/settings.ts'
import { metaTrashDir } from '../../src/agent/machine/disk/meta-paths.ts'
import * as paths from '../../src/agent/machine/disk/paths.ts'
import {
  describeWaitStatus,
  endedBySignal,
  exitedWith,
} from '../../src/agent/machine/processes/wait-status.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { describe } from '../../src/resources/format.ts'
import { parseAgentResources, parseResources } from '../../src/resources/parse.ts'
import { Resources } from '../../src/resources/resources.ts'
import { MemoryFiles } from '../../src/sim/memory-files.ts'
import { VirtualProbes } from '../../src/sim/virtual-probes.ts'
import { VirtualProcesses } from '../../src/sim/virtual-processes.ts'
import { VirtualClock } from '../../src/sim/virtual-clock.ts'
import { flagsOf } from './flags.ts'

const GB = 2 ** 30
const machine: Machine = {
  cpus: 8,
  memBytes: 16 * GB,
  diskBytes: 100 * GB,
  user: 'root',
  path: '/opt/bin:/bin',
}

const parse = (...argv: string[]) =>
  parseFlags(agentFlags, { argv, env: {}, readFile: () => '{"LANG":"C"}' })

t.test('default resources leave a reserve for the system', async t => {
  const offered = (given: Partial<Machine>) =>
    describe(Resources.of(machineResources({ ...machine, ...given })))
  t.equal(offered({}), 'cpus:8; mem:15360; disk:97280; ports:[31000-32000]')
  t.equal(
    offered({ memBytes: 1.5 * GB, diskBytes: 4 * GB }),
    'cpus:8; mem:768; disk:2048; ports:[31000-32000]',
  )
  t.equal(
    offered({ cpus: undefined, memBytes: undefined, diskBytes: undefined }),
    'cpus:1; mem:1024; disk:10240; ports:[31000-32000]',
  )
})

t.test('given resources override detected ones by name', async t => {
  const merged = (text: string, role?: string) =>
    describe(Resources.of(agentResources(parseAgentResources(text), machine, role)))
  t.equal(
    merged('cpus:2;cpus(web):1;gpus:2'),
    'cpus:2; cpus(reservations: [(STATIC,web)]):1; gpus:2; mem:15360; disk:97280; ports:[31000-32000]',
  )
  t.equal(merged('mem:0;disk:0;ports:[1-2]'), 'ports:[1-2]; cpus:8')
  t.match(merged('cpus:1', 'web'), /^cpus:1; mem\(reservations: \[\(STATIC,web\)\]\):15360/)
})

t.test('flags become options', async t => {
  const parsed = parse(
    '--master=10.0.0.1',
    '--resources=cpus:2;mem:512',
    '--attributes=rack:r1',
    '--default_role=web',
    '--executor_environment_variables=/etc/env.json',
    '--executor_shutdown_grace_period=7secs',
  )
  if (!parsed.ok) throw new Error(parsed.errors.join())
  const clock = new VirtualClock()
  const options = agentOptions(parsed.values, {
    masters: ['10.0.0.1:5050'],
    address: '10.0.0.2:5051',
    hostname: 'box',
    workDir: '/tmp/mesos',
    runtimeDir: '/var/run/mesos',
    machine,
    processes: new VirtualProcesses({ clock }),
    probes: new VirtualProbes(),
    files: new MemoryFiles(clock),
    version: '1.0.0',
  })
  t.match(options, {
    masters: ['10.0.0.1:5050'],
    hostname: 'box',
    ip: '10.0.0.2',
    port: 5051,
    attributes: [{ name: 'rack', text: { value: 'r1' } }],
    environment: { PATH: '/opt/bin:/bin', LANG: 'C' },
    settings: {
      registrationBackoffMs: 1000,
      executorRegistrationTimeoutMs: 60_000,
      executorShutdownGraceMs: 7_000,
    },
    printableFlags: {
      work_dir: '/tmp/mesos',
      executor_registration_timeout: '1mins',
    },
  })
  t.ok(options.resources.every(r => r.reservations?.[0]?.role === 'web'))
})

t.test('rejects invalid flags', async t => {
  const errors = (...argv: string[]): string => {
    const parsed = parse(...argv)
    return parsed.ok ? '' : parsed.errors.join('\n')
  }
  t.match(errors(), /--master' is required; write for example '--master=127.0.0.1:5050'/)
  const master = '--master=a:1'
  t.match(errors('--master=zk://a:2181/'), /needs the path of a node/)
  t.match(errors('--master=a b'), /'a b' is not a master address/)
  t.match(errors('--master=a:99999'), /is not a master address/)
  t.match(errors(master, '--resources=cpus:x'), /'cpus:x': 'x' is not a number/)
  t.match(errors(master, '--resources=cpus:-1'), /negative/)
  t.match(errors(master, '--attributes=rack'), /missing ':'/)
  t.match(errors(master, '--default_role=a//b'), /default_role/)
  t.match(errors(master, '--executor_environment_variables=["x"]'), /not a JSON object/)
  t.match(errors(master, '--executor_environment_variables={"A":1}'), /'A' is not a string/)
  for (const [flag, words] of [
    ['--resources=ports:[1-70000]', /ports \[1-70000\]: ports must be between 1 and 65535/],
    ['--resources=ports:[0-10]', /between 1 and/],
    ['--resources=cpus:0;mem:0', /cpus and mem are both 0/],
    ['--hostname=', /'--hostname': the value is empty/],
    ['--hostname=a b', /'a b' is not a host name/],
    ['--hostname=a:1', /not a host name/],
    ['--ip=localhost', /'localhost' is not an IPv4 address/],
    ['--ip=1.2.3', /not an IPv4 address/],
    ['--advertise_ip=foo', /'--advertise_ip': 'foo' is not an IPv4 address/],
    ['--advertise_ip=1.2.3.256', /not an IPv4 address/],
    ['--advertise_ip=0.0.0.0', /nobody can be reached/],
  ] as const) {
    t.match(errors(master, flag), words, flag)
  }
  for (const flag of [
    '--resources=cpus:0',
    '--resources=cpus:0;cpus(web):1;mem:0',
    '--resources=ports:[1-65535]',
    '--hostname=box-1.example.org',
    '--hostname=10.0.0.1',
    '--ip=0.0.0.0',
    '--advertise_ip=203.0.113.5',
  ]) {
    t.equal(errors(master, flag), '', flag)
  }
  t.match(errors(master, '--launcher=windows'), /one of posix, linux/)
  t.match(errors(master, '--resource=cpus:1'), /did you mean '--resources'/)
  t.equal(masterAddress('h'), 'h:5050')
  t.equal(masterAddress('h:0'), undefined)
})

t.test('paths follow the documented layout, and ids cannot escape it', async t => {
  const place = { agentId: 'S0', frameworkId: 'F1', executorId: 'e1' }
  t.equal(
    paths.sandboxDir('/work/', place, 'c1'),
    '/work/slaves/S0/frameworks/F1/executors/e1/runs/c1',
  )
  t.equal(
    paths.latestRunLink('/work', place),
    '/work/slaves/S0/frameworks/F1/executors/e1/runs/latest',
  )
  t.equal(paths.latestAgentLink('/work'), '/work/slaves/latest')
  t.equal(metaTrashDir('/work/'), '/work/meta/trash')
  t.equal(paths.pidPath('/run', 'c1'), '/run/containers/c1/pid')
  t.equal(paths.virtualRunPath('F1', 'e1', 'latest'), '/frameworks/F1/executors/e1/runs/latest')
  for (const id of ['', '.', '..', 'a/b', '../x', '\\', 'a\nb', 'é'.repeat(128), '\u007f']) {
    t.ok(paths.whyNoPathSegment(id), JSON.stringify(id))
    t.throws(() => paths.sandboxDir('/work', { ...place, executorId: id }, 'c1'))
  }
  for (const id of ['a', '...', 'a b', 'ü'.repeat(127), '-x', '~']) {
    t.equal(paths.whyNoPathSegment(id), undefined, id)
  }
})

t.test('describes wait statuses', async t => {
  t.equal(describeWaitStatus(exitedWith(0)), 'exited with status 0')
  t.equal(describeWaitStatus(exitedWith(255)), 'exited with status 255')
  t.equal(describeWaitStatus(endedBySignal(15)), 'terminated with signal Terminated')
  t.equal(describeWaitStatus(endedBySignal(35)), 'terminated with signal Real-time signal 1')
  t.equal(describeWaitStatus(endedBySignal(33)), 'terminated with signal Unknown signal 33')
})

/** The parts of an agent's options that every process of an agent gives. */
const own = () => {
  const clock = new VirtualClock()
  return {
    masters: ['10.0.0.1:5050'] as const,
    address: '10.0.0.2:5051' as const,
    hostname: 'box',
    workDir: '/w',
    runtimeDir: '/run/m',
    machine,
    version: '1',
    processes: new VirtualProcesses({ clock }),
    probes: new VirtualProbes(),
    files: new MemoryFiles(clock),
  }
}

t.test('the default options', async t => {
  const given = own()
  const { address: _, machine: __, ...same } = given
  const { printableFlags, ...options } = agentOptions(flagsOf(), given)
  t.strictSame(options, {
    ...same,
    ip: '10.0.0.2',
    port: 5051,
    user: 'root',
    switchUser: true,
    attributes: [],
    resources: parseResources('cpus:8;mem:15360;disk:97280;ports:[31000-32000]').list(),
    detected: ['cpus', 'mem', 'disk', 'ports'],
    settings: { ...DEFAULT_SETTINGS, dockerStopTimeoutMs: 0 },
    environment: { PATH: '/opt/bin:/bin' },
    isolation: new Set(['posix/cpu', 'posix/mem']),
    containerizers: new Set(['mesos']),
  })
  t.match(printableFlags, { work_dir: '/w', runtime_dir: '/run/m', master: '127.0.0.1:1' })
})

t.test('optional settings come from the process and the flags', async t => {
  const more = {
    gc: {} as never,
    pruneImages: async () => {},
    renew: () => {},
    triesLaunches: true,
    measures: [],
    domainSocket: '/run/s',
    onShutdown: () => {},
  }
  const domain = { fault_domain: { region: { name: 'r' }, zone: { name: 'z' } } }
  const options = agentOptions(
    flagsOf(
      `--domain=${JSON.stringify(domain)}`,
      '--resources=cpus:2;gpus:1',
      '--default_role=web',
      '--default_container_info={"type":"MESOS"}',
      '--switch_user=false',
      '--executor_environment_variables={"A":"b","MESOS_A":"c","LIBPROCESS_IP":"d","PATH":"/x"}',
    ),
    { ...own(), ...more, machine: { ...machine, path: undefined }, look: async () => machine },
  )
  t.match(options, { ...more, domain, defaultContainer: { type: 'MESOS' }, switchUser: false })
  t.strictSame(options.environment, { PATH: '/x', A: 'b' })
  t.strictSame(options.detected, ['mem', 'disk', 'ports'])
  const has = Resources.of(await options.machineHas!())
  t.equal(has.get('cpus'), 8, 'the machine may get more')
  t.ok([...has.reservations().keys()].includes('web'))
  const plain = agentOptions(flagsOf(), { ...own(), machine: { ...machine, path: undefined } })
  t.match(plain.environment['PATH'], /^\/usr\/local\/sbin:.*:\/bin$/)
})

t.test('selects the kind of executor tokens', async t => {
  const name = { frameworkId: 'F', executorId: 'e', containerId: 'C' }
  const secrets = ['1'.repeat(32), '2'.repeat(32)] as const
  const flags = flagsOf()
  const tokensOf = (more: object, process: object = {}) =>
    agentOptions({ ...flags, ...more }, { ...own(), ...process }).executorTokens
  const [cluster_secret, old_cluster_secret] = secrets
  const [now, before] = secrets.map(secret => clusterTokens([secret], () => []).make(name))
  const both = tokensOf({ cluster_secret, old_cluster_secret })!
  t.equal(both.make(name), now)
  t.strictSame(
    [now!, before!, 'x'].map(token => both.check(token, name, 0)),
    ['valid', 'valid', 'unknown'],
  )
  t.equal(tokensOf({ cluster_secret })!.check(before!, name, 0), 'unknown')
  const jwtKey = Buffer.from('key')
  const web = tokensOf({}, { jwtKey, earlierTokens: () => ['old'] })!
  t.equal(web.areNeeded, false)
  t.ok(tokensOf({ authenticate_http_executors: true }, { jwtKey })!.areNeeded)
  t.strictSame(
    ['old', web.make(name), 'new'].map(token => web.check(token, name, 0)),
    ['valid', 'valid', 'unknown'],
  )
  t.equal(tokensOf({}), undefined)
})
