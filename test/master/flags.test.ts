import t from 'tap'
import { parseFlags } from '../../src/base/flags.ts'
import { masterFlags, parseWeights } from '../../src/master/flags.ts'
import { configOf } from './cluster.ts'

const errors = (...argv: string[]): readonly string[] => {
  const parsed = parseFlags(masterFlags, { argv, env: {}, readFile: () => '' })
  return parsed.ok ? [] : parsed.errors
}

t.test('the defaults', async t => {
  const { printable, ...config } = configOf()
  t.strictSame(config, {
    cluster: undefined,
    domain: undefined,
    roles: undefined,
    requiresDomain: false,
    agentPingTimeoutMs: 15_000,
    maxAgentPingTimeouts: 5,
    agentReregisterTimeoutMs: 600_000,
    agentRemovalRate: undefined,
    recoveryRemovalLimit: 1,
    registryFetchTimeoutMs: 60_000,
    registryStoreTimeoutMs: 20_000,
    registryGcIntervalMs: 900_000,
    registryMaxAgentAgeMs: 14 * 86_400_000,
    registryMaxAgentCount: 102_400,
    allocationIntervalMs: 1_000,
    offerTimeoutMs: undefined,
    filterGpuResources: true,
    minAllocatable: [new Map([['cpus', 10]]), new Map([['mem', 32_000]])],
    patternLimits: { maxMemory: 4_096, maxSize: 100 },
    weights: new Map(),
    lendUnusedShares: true,
    rootSubmissions: true,
    publishPerFrameworkMetrics: true,
    maxCompletedFrameworks: 50,
    maxCompletedTasksPerFramework: 1_000,
    maxUnreachableTasksPerFramework: 1_000,
    keptTailsBytes: 32 * 1024 * 1024,
    maxOperatorStreams: 1_000,
  })
  t.match(printable, {
    port: '5050',
    registry: 'in_memory',
    log_retention: '0B',
    log_auto_initialize: 'true',
    recovery_agent_removal_limit: '100%',
    registry_max_agent_age: '2weeks',
    min_allocatable_resources: 'cpus:0.01|mem:32',
    kept_tails: '32MB',
    agent_ping_timeout: '15secs',
    hostname_lookup: 'false',
  })
})

t.test('each flag sets its configuration field', async t => {
  const cases: [string, string, object][] = [
    ['cluster', 'prod', { cluster: 'prod' }],
    [
      'domain',
      '{"fault_domain":{"region":{"name":"west"},"zone":{"name":"z"}}}',
      { domain: { fault_domain: { region: { name: 'west' }, zone: { name: 'z' } } } },
    ],
    ['agent_ping_timeout', '2secs', { agentPingTimeoutMs: 2_000 }],
    ['max_agent_ping_timeouts', '1', { maxAgentPingTimeouts: 1 }],
    ['agent_reregister_timeout', '20mins', { agentReregisterTimeoutMs: 1_200_000 }],
    ['registry_fetch_timeout', '2mins', { registryFetchTimeoutMs: 120_000 }],
    ['registry_store_timeout', '5secs', { registryStoreTimeoutMs: 5_000 }],
    ['registry_gc_interval', '1mins', { registryGcIntervalMs: 60_000 }],
    ['registry_max_agent_age', '3days', { registryMaxAgentAgeMs: 259_200_000 }],
    ['registry_max_agent_count', '9', { registryMaxAgentCount: 9 }],
    ['allocation_interval', '50ms', { allocationIntervalMs: 50 }],
    ['offer_timeout', '1mins', { offerTimeoutMs: 60_000 }],
    ['min_allocatable_resources', 'disk:1', { minAllocatable: [new Map([['disk', 1_000]])] }],
    ['min_allocatable_resources', '', { minAllocatable: [] }],
    ['filter_gpu_resources', 'false', { filterGpuResources: false }],
    [
      'weights',
      'ads=2,batch=0.5',
      {
        weights: new Map([
          ['ads', 2],
          ['batch', 0.5],
        ]),
      },
    ],
    ['root_submissions', 'false', { rootSubmissions: false }],
    ['max_completed_frameworks', '0', { maxCompletedFrameworks: 0 }],
    ['max_completed_tasks_per_framework', '7', { maxCompletedTasksPerFramework: 7 }],
    ['max_unreachable_tasks_per_framework', '7', { maxUnreachableTasksPerFramework: 7 }],
    ['offer_constraints_re2_max_mem', '4MB', { patternLimits: { maxMemory: 4 * 1024 * 1024 } }],
    ['offer_constraints_re2_max_program_size', '50', { patternLimits: { maxSize: 50 } }],
    ['publish_per_framework_metrics', 'false', { publishPerFrameworkMetrics: false }],
    ['max_operator_event_stream_subscribers', '7', { maxOperatorStreams: 7 }],
    ['agent_removal_rate_limit', '3/10mins', { agentRemovalRate: { count: 3, perMs: 600_000 } }],
    ['recovery_agent_removal_limit', '12.5%', { recoveryRemovalLimit: 0.125 }],
    ['recovery_agent_removal_limit', '0', { recoveryRemovalLimit: 0 }],
    ['require_agent_domain', 'true', { requiresDomain: true }],
    ['roles', 'ads,batch', { roles: new Set(['*', 'ads', 'batch']) }],
    ['lend_unused_shares', 'false', { lendUnusedShares: false }],
    ['kept_tails', '1MB', { keptTailsBytes: 1024 * 1024 }],
  ]
  for (const [name, value, expected] of cases) {
    const config = configOf({ [name]: value })
    t.match(config, expected, name)
    t.equal(config.printable[name], value)
  }
})

t.test('the password in --zk is not shown', async t => {
  t.equal(
    configOf({ zk: 'zk://ada:engine@h:2181/mesos' }).printable['zk'],
    'zk://ada:<secret>@h:2181/mesos',
  )
})

t.test('invalid values are rejected', async t => {
  for (const [flag, message] of [
    ['--min_allocatable_resources=cpus:x', /'x' is not a number/],
    ['--weights=ads=0', /in 'ads=0': the weight must be a number above 0/],
    ['--roles=ads batch', /'--roles'.*whitespace/],
    ['--port=70000', /port/],
    ['--allocation_interval=0secs', /allocation_interval.*too small.*at least 10ms/],
    ['--advertise_ip=foo', /'foo' is not an IPv4 address/],
    ['--ip=foo', /'foo' is not an IPv4 address/],
    ['--hostname=', /hostname.*empty/],
    ['--registry=zookeeper', /replicated_log/],
    ['--agent_ping_timout=15secs', /agent_ping_timeout/],
    ['--agent_removal_rate_limit=0/1secs', /'0\/1secs' is not a count per duration, such as/],
    ['--agent_removal_rate_limit=1/0secs', /'1\/0secs' is not a count per duration/],
    ['--agent_removal_rate_limit=10mins', /'10mins' is not a count per duration/],
    ['--recovery_agent_removal_limit=101%', /'101%' is not a percentage/],
    ['--recovery_agent_removal_limit=x1%', /'x1%' is not a percentage/],
    ['--recovery_agent_removal_limit=-1%', /'-1%' is not a percentage/],
    ['--masters=a:1,a:1', /expected a comma-separated list of distinct master addresses/],
  ] as const) {
    t.match(errors(flag).join(' '), message, flag)
  }
})

t.test('numbers are accepted at their limits and rejected beyond them', async t => {
  const limits: [string, string, string | undefined][] = [
    ['quorum', '1', '0'],
    ['log_retention', '0B', undefined],
    ['registry_fetch_timeout', '1ms', '0ms'],
    ['registry_store_timeout', '1ms', '0ms'],
    ['registry_gc_interval', '1secs', '999ms'],
    ['registry_max_agent_count', '0', '-1'],
    ['agent_ping_timeout', '1secs', '999ms'],
    ['agent_ping_timeout', '15mins', '901secs'],
    ['max_agent_ping_timeouts', '1', '0'],
    ['agent_reregister_timeout', '10mins', '599secs'],
    ['allocation_interval', '10ms', '9ms'],
    ['offer_timeout', '1ms', '0ms'],
    ['max_operator_event_stream_subscribers', '1', '0'],
  ]
  for (const [name, last, beyond] of limits) {
    t.strictSame(errors(`--${name}=${last}`), [], `${name}=${last}`)
    if (beyond !== undefined) t.match(errors(`--${name}=${beyond}`), [new RegExp(`'--${name}'`)])
  }
})

t.test('weights are parsed and validated', async t => {
  t.same(parseWeights(''), new Map())
  t.same(
    parseWeights(' a = 1 , b/c=2.5,'),
    new Map([
      ['a', 1],
      ['b/c', 2.5],
    ]),
  )
  for (const [text, message] of [
    ['a', /above 0/],
    ['a=', /above 0/],
    ['a=-1', /above 0/],
    ['a=Infinity', /above 0/],
    ['a=1=2', /write role=weight/],
    ['/a=1', /cannot start with a slash/],
    ['a=1,a=2', /two weights/],
  ] as const) {
    t.throws(() => parseWeights(text), { message }, text)
  }
})

t.test('rates and percentages are parsed strictly, and legacy flag names work', async t => {
  const rate = (text: string) => configOf({ agent_removal_rate_limit: text }).agentRemovalRate
  t.strictSame(rate('12/30secs'), { count: 12, perMs: 30_000 })
  for (const text of ['x1/1secs', '1/', '/1secs', '1.5/1secs']) {
    t.throws(() => rate(text), /is not a count per duration/, text)
  }
  const part = (text: string) =>
    configOf({ recovery_agent_removal_limit: text }).recoveryRemovalLimit
  t.strictSame(['6.25%', '100', '50'].map(part), [0.0625, 1, 0.5])
  for (const text of ['1%x', '1.%', '1.x', '%'])
    t.throws(() => part(text), /is not a percentage/, text)
  const old = configOf({
    slave_ping_timeout: '2secs',
    max_slave_ping_timeouts: '3',
    slave_reregister_timeout: '11mins',
    slave_removal_rate_limit: '1/1secs',
    recovery_slave_removal_limit: '25%',
  })
  t.match(old, {
    agentPingTimeoutMs: 2_000,
    maxAgentPingTimeouts: 3,
    agentReregisterTimeoutMs: 660_000,
    agentRemovalRate: { perMs: 1_000 },
    recoveryRemovalLimit: 0.25,
  })
  t.strictSame(configOf({ weights: 'a=1, ,b=2' }).weights.size, 2)
})
