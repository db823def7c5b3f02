// Isolators for privileges and devices, the death of an agent with containers, and cgroups v2. The
// last tests need no root.

import { spawn } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, rmdirSync } from 'node:fs'
import t, { type Test } from 'tap'
import { amountsOf } from '../../../../src/agent/containers/spec/demands.ts'
import { isolationErrors } from '../../../../src/agent/containers/spec/isolation-flags.ts'
import { ISOLATORS, parseIsolation } from '../../../../src/agent/containers/spec/isolation.ts'
import { parseExit } from '../../../../src/agent/containers/guard/recorded-exit.ts'
import { agentFlags } from '../../../../src/agent/flags.ts'
import { describeWaitStatus } from '../../../../src/agent/machine/processes/wait-status.ts'
import { parseFlags } from '../../../../src/base/flags.ts'
import { CONTAINER_HOST } from './container-host.ts'
import {
  containerizer,
  groupAt,
  place,
  processesIn,
  skip,
  DEVICE_LISTS,
  skipV2,
  until,
  V2,
  usageOf,
} from '../../containers.ts'

t.test('privileges can be dropped, and rlimits set', skip, async t => {
  const { run, text } = await place(t, 'posix/rlimits,linux/capabilities,linux/nnp')
  const container = {
    type: 'MESOS' as const,
    linux_info: { effective_capabilities: { capabilities: ['NET_RAW', 'KILL'] } },
    rlimit_info: {
      rlimits: [
        { type: 'RLMT_NOFILE' as const, soft: 50, hard: 60 },
        { type: 'RLMT_CORE' as const, soft: 0, hard: 0 },
      ],
    },
  }
  const script = `ulimit -n; ulimit -Hn; grep -E '^(Cap(Eff|Bnd)|NoNewPrivs)' /proc/self/status
    chown 1 . || echo kept`
  t.equal((await run(script, { container })).how, 'exited with status 0')
  const [soft, hard, ...rest] = text('stdout').trim().split('\n')
  t.strictSame([soft, hard], ['50', '60'])
  // KILL is bit 5, NET_RAW bit 13.
  t.strictSame(rest, [
    'CapEff:\t0000000000002020',
    'CapBnd:\t0000000000002020',
    'NoNewPrivs:\t1',
    'kept',
  ])
  await t.rejects(
    run('true', {
      container: { ...container, linux_info: { effective_capabilities: { capabilities: ['X'] } } },
    }),
    /unknown capability 'X'/,
  )
})

t.test('nothing that a framework chose runs before privileges are dropped', skip, async t => {
  const { run, text } = await place(t, 'namespaces/pid,linux/nnp')
  const env = { PATH: '/usr/bin:/bin', LD_PRELOAD: '/no/such.so', ENV: '/no/such', A: 'b c' }
  const script = `echo "$LD_PRELOAD $ENV $A"; tr '\\0' '\\n' </proc/1/environ | grep -cE '^(LD_|ENV)'`
  await run(script, { env })
  t.equal(text('stdout'), '/no/such.so /no/such b c\n0\n')
})

t.test('no container gets more capabilities than the operator allows', skip, async t => {
  const { run, text } = await place(
    t,
    'linux/capabilities',
    '--bounding_capabilities={"capabilities":["CHOWN","KILL"]}',
  )
  await run(`grep CapBnd /proc/self/status`)
  t.equal(text('stdout'), 'CapBnd:\t0000000000000021\n')
  const linux_info = { effective_capabilities: { capabilities: ['SYS_ADMIN'] } }
  const asked = run('true', { container: { type: 'MESOS', linux_info } })
  await t.rejects(asked, /SYS_ADMIN is requested, but the agent does not allow/)
})

for (const [version, options, ...flags] of DEVICE_LISTS) {
  t.test(`devices that are not allowed cannot be opened, ${version}`, options, t =>
    devicesAreHeld(t, flags),
  )
}

async function devicesAreHeld(t: Test, flags: readonly string[]): Promise<void> {
  const { run, text } = await place(t, 'cgroups/devices', ...flags)
  // 1:11 is the kernel's log. The container may make a device file for it, but not read it.
  await run('head -c1 /dev/zero | wc -c; mknod log c 1 11; head -c1 <log || echo refused')
  t.equal(text('stdout'), '1\nrefused\n')
  const more = await place(
    t,
    'cgroups/devices',
    '--allowed_devices={"allowed_devices":[{"device":{"path":"/dev/kmsg"},"access":{"read":true}}]}',
    ...flags,
  )
  await more.run(': </dev/kmsg && echo read; true >/dev/kmsg || echo refused')
  t.equal(more.text('stdout'), 'read\nrefused\n')
}

t.test('no process or cgroup outlives a killed agent', skip, async t => {
  const top = t.testdir({ box: {}, run: {} })
  const root = `mesos_test_${process.pid}_killed`
  const isolation = 'cgroups/cpu,cgroups/mem,cgroups/pids,cgroups/cpuset,namespaces/pid'
  const flags = `--launcher=linux --isolation=${isolation} --cgroups_root=${root}`
  const escaping = `(setsid env -i sh -c 'while :; do sleep 1000; done' &); sleep 1000`
  const args = [CONTAINER_HOST, `${top}/run`, `${top}/box`, flags, escaping, escaping]
  const agent = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
  await new Promise(resolve => agent.stdout.once('data', resolve))
  await until(() => processesIn(root, 'host-1').length >= 4, 'the containers run')
  agent.kill('SIGKILL')
  await until(() => readdirSync(`${top}/run/leases`).length === 0, 'the guard has seen it')
  for (const controller of ['freezer', 'cpu', 'cpuacct', 'memory', 'pids', 'cpuset']) {
    await until(() => !existsSync(groupAt(controller, root)), `the groups of ${controller}`)
  }
  await until(() => readdirSync(`${top}/run/containers`).length === 0, 'no records are left')
})

t.test('nothing is left of an agent that is killed at any moment', skip, async t => {
  for (const [round, signal] of (['SIGKILL', 'SIGTERM', 'SIGKILL', 'SIGKILL'] as const).entries()) {
    const top = t.testdir({ box: {}, run: {} })
    const root = `mesos_test_${process.pid}_storm_${round}`
    const flags = `--launcher=linux --isolation=cgroups/cpu,cgroups/pids,namespaces/pid --cgroups_root=${root}`
    const args = [CONTAINER_HOST, `${top}/run`, `${top}/box`, flags]
    const agent = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    await new Promise(resolve => agent.stdout.once('data', resolve))
    await new Promise(resolve => setTimeout(resolve, 50 + Math.random() * 300))
    agent.kill(signal)
    for (const controller of ['freezer', 'cpu', 'cpuacct', 'pids']) {
      await until(() => !existsSync(groupAt(controller, root)), `the groups of ${controller}`)
    }
    await until(() => processesOf(top).length === 0, 'all processes have ended')
    // The next agent removes directories of records that were just being made or removed.
    const next = await containerizer(`${top}/run`)
    t.strictSame(readdirSync(`${top}/run/containers`), [], `round ${round}`)
    await next.close()
  }
})

/** Processes with a directory in their arguments or environment. */
function processesOf(directory: string): string[] {
  return readdirSync('/proc').filter(pid => {
    if (!/^\d+$/.test(pid)) return false
    try {
      return ['cmdline', 'environ'].some(file =>
        readFileSync(`/proc/${pid}/${file}`, 'utf8').includes(directory),
      )
    } catch {
      return false
    }
  })
}

t.test('v2: containers are entered, killed and removed', skipV2, async t => {
  const place2 = await place(t, 'namespaces/pid', `--cgroups_hierarchy=${V2}`)
  const { processes, spec, root, run, text } = place2
  const process = await processes.launch(
    spec(`cat /proc/self/cgroup; (setsid env -i sleep 1000 &); exec sleep 1000`),
  )
  await until(() => text('stdout').includes(`0::/${root}/c1/leaf\n`), 'it is in its group')
  const procs = (): string => readFileSync(`${V2}/${root}/c1/leaf/cgroup.procs`, 'utf8')
  await until(() => procs().trim().split('\n').length >= 3, 'all run')
  processes.killTree(process.pid, 'SIGTERM')
  t.equal(describeWaitStatus(await process.exited), 'terminated with signal Terminated')
  t.notOk(existsSync(`${V2}/${root}/c1`))
  t.equal((await run(`mkdir ${V2}/*/c2/leaf/own; exit 4`)).how, 'exited with status 4')
  if (existsSync(`${V2}/${root}`)) rmdirSync(`${V2}/${root}`)
})

t.test('processes and threads are counted if a flag asks for it', skip, async t => {
  const { processes, spec } = await place(
    t,
    'cgroups/cpu',
    '--cgroups_cpu_enable_pids_and_tids_count',
  )
  const launched = await processes.launch(spec('sleep 1000 & sleep 1000 & wait'))
  // The shell and its children.
  await until(async () => (await usageOf(processes, 'c1'))?.processes === 3, 'all are counted')
  t.equal((await usageOf(processes, 'c1'))?.threads, 3)
  processes.killTree(launched.pid, 'SIGKILL')
  await launched.exited
})

t.test('a container with several tasks has their resources together', async t => {
  const scalar = (name: string, value: number) => ({
    name,
    type: 'SCALAR' as const,
    scalar: { value },
  })
  const resources = [scalar('cpus', 1), scalar('mem', 100)]
  t.strictSame(amountsOf([{ resources, limits: {} }], resources), {
    resources: { cpus: 2, memMb: 200, diskMb: 0, ports: [] },
    limits: {},
  })
  t.strictSame(
    amountsOf([
      { resources, limits: { cpus: { value: 3 } } },
      { resources, limits: {} },
    ]),
    {
      resources: { cpus: 2, memMb: 200, diskMb: 0, ports: [] },
      limits: { cpus: 4 },
    },
  )
})

t.test('the status file is parsed', async t => {
  const end = (text: string): string | undefined => {
    const parsed = parseExit(text)
    return (
      parsed &&
      ('waitStatus' in parsed ? describeWaitStatus(parsed.waitStatus) : parsed.whyNeverRan)
    )
  }
  t.equal(end(''), undefined)
  t.equal(end('13'), undefined, 'cut in half')
  t.equal(end('Killed\n'), undefined)
  t.equal(end('Killed\n137\n'), 'terminated with signal Killed')
  t.equal(end('137\n'), 'exited with status 137')
  t.equal(end('130\n'), 'terminated with signal Interrupt')
  t.equal(end('125\n'), 'exited with status 125')
  t.equal(end('sh: cannot create /x\nnot started: it could not enter\n125\n'), 'it could not enter')
})

t.test('isolators are found by name, and are always in the same order', async t => {
  t.strictSame(
    [...(parseIsolation('cgroups/mem, cgroups/cpu') as Set<string>)],
    ['cgroups/cpu', 'cgroups/mem'],
  )
  t.strictSame(
    [...(parseIsolation('cgroups,process') as Set<string>)],
    ['posix/cpu', 'posix/mem', 'cgroups/cpu', 'cgroups/mem'],
  )
  t.equal((parseIsolation('cgroups/all') as Set<string>).size, 6)
  t.match(parseIsolation('cgroups/cpus'), /unknown isolator 'cgroups\/cpus'; use one of process, /)
  for (const name of ISOLATORS) t.match(parseIsolation('x'), name)
  const errors = (...argv: string[]): string => {
    const parsed = parseFlags(agentFlags, {
      argv: ['--master=a:1', ...argv],
      env: {},
      readFile: () => '',
    })
    return parsed.ok ? isolationErrors(parsed.values).join('\n') : parsed.errors.join('\n')
  }
  t.equal(errors(), '')
  t.equal(errors('--launcher=linux', '--isolation=cgroups/cpu', '--cgroups_enable_cfs'), '')
  t.equal(errors('--isolation=cgroups/cpu'), '')
  t.match(
    errors('--launcher=posix', '--isolation=cgroups/cpu'),
    /'cgroups\/cpu' needs '--launcher=linux'/,
  )
  t.match(errors('--isolation=nothing'), /unknown isolator 'nothing'/)
  t.match(errors('--isolation=constructor'), /unknown isolator 'constructor'/)
  t.match(
    errors('--cgroups_enable_cfs'),
    /--cgroups_enable_cfs' requires the isolator 'cgroups\/cpu'/,
  )
  t.match(
    errors(
      '--isolation=network/ports',
      '--check_agent_port_range_only',
      '--container_ports_isolated_range=[1-9]',
    ),
    /mutually exclusive/,
  )
  t.match(errors('--cgroups_root=../x'), /not a valid cgroup name/)
  t.match(errors('--bounding_capabilities={"capabilities":["FLY"]}'), /unknown capability 'FLY'/)
  t.match(
    errors('--allowed_devices={"allowed_devices":[{"device":{"path":"/dev/x"}}]}'),
    /needs at least one of read, write and mknod/,
  )
})
