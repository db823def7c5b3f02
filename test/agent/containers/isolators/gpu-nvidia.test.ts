// GPU isolation with dummy device files: they have no driver, but the kernel still reports whether
// access is permitted.

import { execFileSync } from 'node:child_process'
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import t, { type Test } from 'tap'
import { agentFlags, agentFlagErrors, validateResources } from '../../../../src/agent/flags.ts'
import { agentResources } from '../../../../src/agent/machine/default-resources.ts'
import { findGpus } from '../../../../src/agent/machine/gpus.ts'
import { parseFlags } from '../../../../src/base/flags.ts'
import { parseResources } from '../../../../src/resources/parse.ts'
import { DEVICE_LISTS, placeOfGpus, skip } from '../../containers.ts'

function files(t: Test, count: number) {
  const top = mkdtempSync(`${tmpdir()}/mesos-gpus-`)
  t.teardown(() => rmSync(top, { recursive: true }))
  const [devices, driver] = [`${top}/dev`, `${top}/driver`]
  mkdirSync(devices)
  const make = (name: string, minor: number): void =>
    void execFileSync('mknod', ['-m', '666', `${devices}/${name}`, 'c', '195', String(minor)])
  for (let i = 0; i < count; i++) make(`nvidia${i}`, i)
  make('nvidiactl', 255)
  return { devices, driver }
}

t.test('GPUs are counted as nvidia-smi counts them', skip, async t => {
  const { devices, driver } = files(t, 3)
  const paths = (wanted?: readonly number[]): string[] =>
    findGpus(wanted, { devices, driver }).devices.map(path => path.slice(devices.length + 1))
  t.strictSame(paths(), ['nvidia0', 'nvidia1', 'nvidia2'])
  for (const [place, minor] of [['0000:3b:00.0', 2] as const, ['0000:af:00.0', 0] as const]) {
    mkdirSync(`${driver}/${place}`, { recursive: true })
    writeFileSync(`${driver}/${place}/information`, `Model: \t H200\nDevice Minor: \t ${minor}\n`)
  }
  t.strictSame(paths([1, 0]), ['nvidia0', 'nvidia2'])
  t.throws(() => paths([2]), /GPU 2 of --nvidia_gpu_devices does not exist: .* reports 2/)
})

for (const [version, options, ...flags] of DEVICE_LISTS) {
  t.test(`a container uses its own GPUs and no others, until it ends, ${version}`, options, t =>
    gpusAreHeld(t, flags),
  )
}

async function gpusAreHeld(t: Test, flags: readonly string[]): Promise<void> {
  const { devices, driver } = files(t, 3)
  const gpus = findGpus([0, 2], { devices, driver })
  const { processes, spec, run, text } = await placeOfGpus(t, gpus, ...flags)
  const script = `for n in nvidia0 nvidia1 nvidia2 nvidiactl; do ( : <${devices}/$n ) 2>&1; done`
  const seen = (): string[] =>
    text('stdout')
      .trim()
      .split('\n')
      .splice(-4)
      .map(line => (/not permitted/.test(line) ? 'closed' : 'open'))
  const has = (gpus: number) => ({ resources: { cpus: 0.1, memMb: 32, gpus } })
  await run(script, has(0))
  t.strictSame(seen(), ['closed', 'closed', 'closed', 'closed'])
  const first = await processes.launch(spec('sleep 1000', has(1)))
  await run(script, has(1))
  t.strictSame(seen(), ['closed', 'closed', 'open', 'open'], 'the first one has nvidia0')
  await t.rejects(run(script, has(2)), /requests 2 GPUs, but only 1 are free/)
  processes.killTree(first.pid, 'SIGKILL')
  await first.exited
  await run(script, has(2))
  t.strictSame(seen(), ['open', 'closed', 'open', 'open'])
}

t.test('the GPU flags are validated', async t => {
  const errors = (...argv: string[]): string[] => {
    const parsed = parseFlags(agentFlags, { argv, env: {}, readFile: () => '' })
    return parsed.ok ? [...agentFlagErrors(parsed.values)] : [...parsed.errors]
  }
  const isolation = '--isolation=cgroups/devices,gpu/nvidia'
  t.strictSame(errors('--master=a:1', isolation, '--nvidia_gpu_devices=0,2'), [])
  t.match(errors('--master=a:1', '--nvidia_gpu_devices=0'), [/requires the isolator 'gpu\/nvidia'/])
  t.match(errors('--master=a:1', isolation, '--nvidia_gpu_devices=0,0'), [/distinct numbers/])
  t.match(errors('--master=a:1', '--isolation=gpu/nvidia'), [/needs 'cgroups\/devices'/])
  t.match(validateResources('gpus:1.5'), /must be an unsigned integer/)
  const machine = {
    cpus: 1,
    memBytes: 2 ** 33,
    diskBytes: 2 ** 40,
    user: 'root',
    path: '',
    gpus: 2,
  }
  const gpus = (text: string): number =>
    parseResources(JSON.stringify(agentResources(parseResources(text).list(), machine))).get('gpus')
  t.equal(gpus('cpus:1'), 2)
  t.equal(gpus('gpus:1'), 1)
})

t.test('GPUs are ordered by bus address, or else by minor number', t => {
  const card = (minor: number) => ({ information: `Model: x\nDevice Minor: \t ${minor}\n` })
  const top = t.testdir({
    dev: { nvidia10: '', nvidia2: '', nvidia9: '', nvidiactl: '', nvidia3x: '', xnvidia4: '' },
    driver: { '0000:01': card(10), '0000:02': card(2), '0000:03': card(7) },
  })
  const devices = `${top}/dev`
  const named = (...minors: number[]) => minors.map(minor => `${devices}/nvidia${minor}`)
  t.strictSame(findGpus(undefined, { devices, driver: `${top}/none` }), {
    devices: named(2, 9, 10),
    control: [`${devices}/nvidiactl`],
  })
  const files = { devices, driver: `${top}/driver` }
  t.strictSame(findGpus([1, 0], files).devices, named(2, 10))
  for (const number of [2, 3]) t.throws(() => findGpus([number], files), { code: 'not_found' })
  t.end()
})
