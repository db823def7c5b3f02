// Small rules of the machine and of images that need neither root nor a container.

import fs from 'node:fs'
import t from 'tap'
import { chooseLauncher } from '../../src/agent/containers/launchers/choose-launcher.ts'
import { isComplete } from '../../src/agent/containers/launchers/linux/complete.ts'
import { imageErrors } from '../../src/agent/containers/images/flags.ts'
import { MergedTree } from '../../src/agent/containers/images/merged-tree.ts'
import { validateRegistryUrl } from '../../src/agent/containers/images/registry-url.ts'
import { metaDir } from '../../src/agent/machine/disk/meta-paths.ts'
import { whyNoVolume } from '../../src/agent/machine/disk/volume-paths.ts'
import { findGpus } from '../../src/agent/machine/gpus.ts'
import { AdoptedProcesses } from '../../src/agent/machine/processes/adopted-processes.ts'
import { isolationOf } from '../../src/agent/options.ts'
import { collectingLogger } from '../../src/base/log.ts'
import { flagsOf } from './flags.ts'
import { PretendedMachine, replace, START, stateOf } from './pretended-machine.ts'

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

t.test('which resources can be persistent volumes', t => {
  const reservations = [{ type: 'DYNAMIC', role: 'r' }]
  const why = (disk: object | undefined, more: object = { reservations }) =>
    whyNoVolume({ name: 'disk', type: 'SCALAR', disk, ...more } as never)
  const persistence = { id: 'p' }
  t.equal(why(undefined), 'it has no persistence id')
  t.equal(why({ persistence }, {}), 'its disk is not reserved')
  t.match(why({ persistence: { id: '..' } }), /^its id '\.\.' /)
  const sources: [object | undefined, string?][] = [
    [undefined],
    [{ type: 'PATH', path: { root: '/a' } }],
    [{ type: 'MOUNT', mount: { root: '/a' } }],
    [{ type: 'MOUNT' }, 'its disk of kind MOUNT has no root'],
    [{ type: 'RAW' }, 'this agent has no disks of kind RAW'],
  ]
  for (const [source, said] of sources) t.equal(why({ persistence, source }), said)
  t.equal(metaDir('/a//b//'), '/a//b/meta')
  t.end()
})

t.test('flags of images need each other, and their isolators', t => {
  const errors = (...argv: string[]) => imageErrors(flagsOf(...argv)).length
  const both = '--isolation=filesystem/linux,docker/runtime'
  t.strictSame([errors(), errors(both), errors('--docker_store_dir=/s')], [0, 1, 1])
  t.strictSame(
    [errors('--image_providers=docker'), errors('--image_providers=docker', both)],
    [2, 0],
  )
  t.strictSame(imageErrors({ ...flagsOf('--docker_store_dir=/s'), isolation: 'unknown' }), [])
  const defaults = { docker: 'docker', docker_kill_orphans: true, docker_remove_delay: 21_600_000 }
  t.match(flagsOf(), defaults)
  t.end()
})

t.test('the URL of a registry has nothing but a host and a path', t => {
  for (const url of ['http://u@a', 'http://:p@a', 'http://a?b', 'http://a#b', 'a']) {
    t.type(validateRegistryUrl(url), 'string', url)
  }
  t.end()
})

t.test('only a character device without numbers removes a file of the layers below', async t => {
  const top = t.testdir({ gone: '', device: '', plain: '' })
  const lstat = replace(t, fs.promises, 'lstat', async (path: Buffer) => {
    const name = String(path).slice(top.length + 1)
    const its = { isCharacterDevice: () => name !== 'plain', rdev: name === 'device' ? 259 : 0 }
    return Object.assign(await lstat(path), its)
  })
  const tree = new MergedTree([{ path: top, whiteouts: [], opaques: [] }])
  const found = await Promise.all(['gone', 'device', 'plain'].map(name => tree.find(name)))
  t.strictSame(found, [undefined, { kind: 'other' }, { kind: 'other' }])
})

t.test('a launch is complete when its standard error is no longer the file of its status', t => {
  const stats: Record<string, object> = { '/status': { ino: 1, dev: 1 } }
  replace(t, fs, 'statSync', (path: string) => stats[path])
  const complete = (ino: number, dev: number) => {
    stats['/proc/5000000/fd/2'] = { ino, dev }
    return isComplete(5_000_000, true, '/status')
  }
  t.strictSame([complete(1, 1), complete(1, 2), complete(2, 1)], [false, true, true])
  t.end()
})

t.test('an adopted process is polled only while it runs', async t => {
  const machine = new PretendedMachine(t)
  const adopted = new AdoptedProcesses()
  const pid = machine.add('task')
  t.equal(await stateOf(adopted.ended(pid, 'of another start')), undefined)
  t.strictSame(machine.time.due, [])
  const ended = adopted.ended(pid, START)
  await machine.time.pass(200)
  machine.set(pid, { start: 'later' })
  await machine.time.pass(999)
  t.equal(await stateOf(ended), 'pending', 'four of five looks only ask whether the id is in use')
  await machine.time.pass(1)
  t.equal(await stateOf(ended), undefined)
  t.strictSame(machine.time.due, [])
})

t.test('the linux launcher is not chosen without its executables', t => {
  const hierarchy = t.testdir({ 'cgroup.controllers': '' })
  const log = collectingLogger()
  const rest = { isolation: isolationOf('process'), runtimeDir: hierarchy, token: 'me', log }
  replace(t, process, 'geteuid', () => 0)
  replace(t, fs, 'existsSync', (path: string) => path.startsWith(hierarchy))
  t.equal(chooseLauncher({ given: undefined, hierarchy, ...rest }), 'posix')
  t.match(log.records, [{ fields: { why: /^The executable .* was not found/ } }])
  t.end()
})
