// The agent's flags: their defaults, and the values at their limits.

import t from 'tap'
import { type AgentFlags, agentFlagErrors, agentFlags } from '../../src/agent/flags.ts'
import { agentOptions, isolationOf, portsOf } from '../../src/agent/options.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { collectingLogger } from '../../src/base/log.ts'
import { MemoryFiles } from '../../src/sim/memory-files.ts'
import { VirtualProbes } from '../../src/sim/virtual-probes.ts'
import { VirtualProcesses } from '../../src/sim/virtual-processes.ts'
import { World } from '../../src/sim/world.ts'
import { flagsOf } from './flags.ts'

const machine = { cpus: 1, memBytes: 2 ** 31, diskBytes: 2 ** 34, user: 'root', path: '/bin' }

function errorsOf(given: string): string {
  const argv = ['--master=127.0.0.1:1', given]
  const parsed = parseFlags(agentFlags, { argv, env: {}, readFile: () => '' })
  return parsed.ok ? '' : parsed.errors.join('\n')
}

t.test('an agent without flags is strict, reconnects, and keeps sandboxes for a week', t => {
  const wanted: Partial<AgentFlags> = {
    port: 5051,
    strict: true,
    recover: 'reconnect',
    reconfiguration_policy: 'equal',
    default_role: '*',
    gc_delay: 7 * 24 * 3_600_000,
    gc_disk_headroom: 0.1,
    disk_watch_interval: 60_000,
  }
  t.match(flagsOf(), wanted)
  t.strictSame(agentFlagErrors(flagsOf()), [])
  t.end()
})

t.test('flags accept their boundary values and reject values beyond them', t => {
  const cases: [string, string, string][] = [
    ['registration_backoff_factor', '1ms', '0ms'],
    ['executor_registration_timeout', '1ms', '0ms'],
    ['executor_reregistration_timeout', '1ms', '0ms'],
    ['executor_reregistration_timeout', '15secs', '15001ms'],
    ['recovery_timeout', '1ms', '0ms'],
    ['disk_watch_interval', '1ms', '0ms'],
    ['max_completed_executors_per_framework', '0', '-1'],
    ['gc_disk_headroom', '0', '-0.1'],
    ['gc_disk_headroom', '1', '1.1'],
    ['recover', 'cleanup', 'other'],
    ['domain', '{}', '[1'],
    ['domain_socket_location', `/${'x'.repeat(106)}`, `/${'x'.repeat(107)}`],
    ['resources', 'ports:[1-65535]', 'ports:[1-65536]'],
    ['resources', 'vlans:[0-70000];ports:1', 'ports:[1-2,70000-70001]'],
    ['resources', 'mem:0;disk:0', 'cpus:0;cpus(a):0;mem:0;disk:1'],
    ['resources', 'cpus:0;mem:{a}', 'gpus:1.5'],
    ['executor_environment_variables', '{"A":""}', '{"":"a"}'],
    ['executor_environment_variables', '{"A":"b=c"}', '{"A=b":"c"}'],
    ['executor_environment_variables', '{"A":"0"}', '{"A":"\\u0000"}'],
  ]
  for (const [name, taken, refused] of cases) {
    t.equal(errorsOf(`--${name}=${taken}`), '', taken)
    t.match(errorsOf(`--${name}=${refused}`), new RegExp(name), refused)
  }
  t.end()
})

t.test('--executor_environment_variables must be an object', t => {
  for (const text of ['null', '1', '"a"']) {
    const argv = ['--master=127.0.0.1:1', '--executor_environment_variables=/variables.json']
    const parsed = parseFlags(agentFlags, { argv, env: {}, readFile: () => text })
    t.match(parsed.ok ? '' : parsed.errors.join(), /not a JSON object/, text)
  }
  t.end()
})

t.test('only variables with a reserved prefix are dropped', t => {
  const { clock } = new World({ log: collectingLogger() })
  const variables = { MY_MESOS_A: 'a', MESOSPHERE: 'b' }
  const flags = flagsOf(`--executor_environment_variables=${JSON.stringify(variables)}`)
  const { environment } = agentOptions(flags, {
    masters: ['10.0.0.1:5050'],
    address: '10.0.0.2:5051',
    hostname: 'box',
    workDir: '/w',
    runtimeDir: '/r',
    machine,
    version: '1',
    processes: new VirtualProcesses({ clock }),
    probes: new VirtualProbes(),
    files: new MemoryFiles(clock),
  })
  t.strictSame(environment, { PATH: '/bin', ...variables })
  t.end()
})

t.test('derives ports and isolators from the flags', t => {
  t.strictSame(portsOf(flagsOf(), machine), [{ begin: 31_000, end: 32_000 }])
  t.strictSame(portsOf(flagsOf('--resources=ports(a):[1-2]'), machine), [{ begin: 1, end: 2 }])
  t.strictSame([...isolationOf('no/such')], [])
  t.end()
})

t.test('the token key flag accepts its older Mesos name', t => {
  t.equal(flagsOf('--executor_secret_key=/key').jwt_secret_key, '/key')
  t.end()
})
