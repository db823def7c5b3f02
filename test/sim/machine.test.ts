// The files, processes and probes of a simulated machine behave like real ones.

import t from 'tap'
import type { LaunchSpec } from '../../src/agent/containers/spec/processes.ts'
import type { ReplicaRecord } from '../../src/log/disk/storage.ts'
import { MemoryCheckpoints } from '../../src/sim/memory-checkpoints.ts'
import { MemoryFiles } from '../../src/sim/memory-files.ts'
import { MemoryDisk, type UnsyncedFate } from '../../src/sim/memory-storage.ts'
import { VirtualClock } from '../../src/sim/virtual-clock.ts'
import { VirtualDisk } from '../../src/sim/virtual-disk.ts'
import { VirtualProbes } from '../../src/sim/virtual-probes.ts'
import {
  shellProgram,
  VirtualProcesses,
  type VirtualProcessesOptions,
} from '../../src/sim/virtual-processes.ts'
import { Dice } from './dice.ts'

const ENOENT = { code: 'ENOENT' }
const bytesOf = (text: string): Uint8Array => new TextEncoder().encode(text)

/** What a promise has resolved to when nothing more is due. */
const soFar = async <T>(promise: Promise<T> | undefined): Promise<T | 'pending' | undefined> => {
  await new VirtualClock().settle()
  return Promise.race([promise, Promise.resolve('pending' as const)])
}

/** A disk with the directory `/d`. */
function diskOf() {
  const clock = new VirtualClock(0)
  const dice = new Dice()
  const disk = new VirtualDisk(dice)
  const files = disk.files(clock)
  files.makeDirectory('/d')
  const done = async <T>(work: Promise<T>): Promise<T> => clock.advance(1).then(() => work)
  const write = async (path: string, text: string, at = 0, flags: 'w+' | 'r+' = 'r+') => {
    const file = await files.open(path, flags)
    await file.write(bytesOf(text), 0, text.length, at)
    return file
  }
  const keep = async (path: string, text: string): Promise<void> => {
    await done((await write(path, text, 0, 'w+')).datasync())
    await done(files.syncDirectory(path.slice(0, path.lastIndexOf('/'))))
  }
  const text = async (path: string) => String(await files.readFile(path))
  const crash = (fate: UnsyncedFate, ...throws: number[]): void => {
    dice.load(...throws)
    disk.crash(fate)
  }
  return { dice, disk, files, done, write, keep, text, crash }
}

t.test('a file of the disk is read and written at any place', async t => {
  const { files, text, write } = diskOf()
  const file = await write('/d/a', 'abcdef', 0, 'w+')
  t.strictSame(await file.write(bytesOf('-XY-'), 1, 2, 7), { bytesWritten: 2 })
  t.strictSame([await text('/d/a'), await files.size('/d/a')], ['abcdef\0XY', 9])
  const into = bytesOf('.....')
  t.strictSame(await file.read(into, 1, 2, 3), { bytesRead: 2 })
  t.strictSame(await file.read(into, 4, 1, 9), { bytesRead: 0 })
  t.strictSame(into, bytesOf('.de..'))
  await file.truncate(2)
  t.equal(await text('/d/a'), 'ab')
  await write('/d/a', 'z', 0, 'w+')
  await file.read(into, 0, 5, 0)
  t.strictSame([await text('/d/a'), into], ['z', bytesOf('zde..')], 'it is the same file, emptied')
})

t.test('the disk lists, moves, removes and locks, and refuses what is not there', async t => {
  const { disk, files, keep, text, done } = diskOf()
  t.strictSame(
    ['/d', '/d/sub', '/dd'].map(path => files.makeDirectory(path)),
    [false, true, true],
  )
  await keep('/d/a', 'one')
  await keep('/d/b', 'two')
  await files.rename('/d/a', '/d/sub/c')
  t.strictSame([await files.list('/d'), await text('/d/sub/c')], [['b', 'sub'], 'one'])
  await files.remove('/d/b')
  await t.rejects(files.remove('/d/b'), ENOENT)
  await t.rejects(files.open('/d/b', 'r+'), ENOENT)
  await t.rejects(files.list('/none'), ENOENT)
  await done(files.syncDirectory('/none'))
  t.match(files.newId(), /^[0-9a-f]{32}$/)
  const lock = await files.lock('/d')
  await t.rejects(files.lock('/d'), { code: 'path_in_use' })
  lock.release()
  await files.lock('/d')
  disk.release()
  t.strictSame([disk.inUse, await files.list('/d')], [false, ['sub']])
})

t.test(
  'a sync saves what was written before it began, and a durable write saves itself',
  async t => {
    const { disk, files, keep, write, text, done } = diskOf()
    await keep('/d/a', '')
    const sync = (await write('/d/a', 'early')).datasync()
    await write('/d/a', 'late', 5)
    await done(sync)
    disk.crash()
    t.equal(await text('/d/a'), 'early')
    const durable = await files.open('/d/a', 'r+', { isDurable: true })
    t.strictSame(await done(durable.write(bytesOf('E'), 0, 1, 0)), { bytesWritten: 1 })
    disk.crash()
    t.equal(await text('/d/a'), 'Early')
  },
)

t.test('a power loss undoes or keeps each unsynced change of a directory', async t => {
  const cases: readonly (readonly [UnsyncedFate, number[], string[]])[] = [
    ['lost', [0, 0], ['removed', 'stays']],
    ['kept', [0.9, 0.9], ['made', 'stays']],
    ['torn', [0.49, 0.5], ['stays']],
    ['torn', [0.5, 0.49], ['made', 'removed', 'stays']],
  ]
  for (const [fate, throws, names] of cases) {
    const { files, keep, crash } = diskOf()
    await keep('/d/stays', 'x')
    await keep('/d/removed', 'x')
    await files.remove('/d/removed')
    await files.open('/d/made', 'w+')
    crash(fate, ...throws)
    t.strictSame((await files.list('/d')).toSorted(), names, fate)
  }
})

t.test('a torn write ends early, or leaves whole sectors as they were', async t => {
  const after = async (...throws: number[]): Promise<string> => {
    const { keep, write, text, crash } = diskOf()
    await keep('/d/a', 'o'.repeat(600))
    await write('/d/a', 'f')
    await (await write('/d/a', 'n'.repeat(1_036), 500)).truncate(3)
    crash('torn', ...throws)
    return (await text('/d/a')).replace(/(.)\1*/g, (run, one: string) => `${one}${run.length} `)
  }
  t.equal(await after(0, 0, 0), 'o600 ')
  t.equal(await after(0.5, 0.49, 0.9999), 'f1 o499 n1036 ')
  t.equal(await after(0.5, 0.49, 0.01), 'f1 o499 n10 o90 ')
  t.equal(await after(0.5, 0.5, 0.49, 0.5, 0.49), 'f1 o499 n12 o88 \x00424 n512 ')
  t.equal(await after(0.5, 0.5, 0.5, 0.49, 0.5), 'f1 o511 n512 \x00512 ')
  t.equal(await after(0.9), 'f1 o499 n1036 ', 'a truncation is not torn')
})

t.test('a full disk takes a part of a write, or nothing', async t => {
  const { disk, dice, files, text } = diskOf()
  const file = await files.open('/d/a', 'w+')
  disk.full = true
  dice.load(0.5, 0)
  t.strictSame(await file.write(bytesOf('abcd'), 0, 4, 0), { bytesWritten: 2 })
  await t.rejects(file.write(bytesOf('cd'), 0, 2, 2), { code: 'ENOSPC' })
  t.equal(await text('/d/a'), 'ab')
})

t.test('one bit flips in a file that matches, outside of what is spared or unused', async t => {
  const { disk, dice, files, keep, text } = diskOf()
  await keep('/d/zeros', '\0\0')
  await keep('/d/a', 'aaaaaa\0\0')
  t.strictSame([disk.flip(/none/), disk.flip(/zeros/)], [undefined, undefined])
  t.equal(
    disk.flip(/a$/, () => [1, 7]),
    undefined,
  )
  const flip = (place: number, spared?: readonly [number, number]) => {
    dice.load(0, place, 0.125)
    return disk.flip(/a$/, spared && (() => spared))!
  }
  t.strictSame([flip(0.99).at, flip(0.25, [2, 4]).at, flip(0.5, [2, 4]).at], [5, 1, 4])
  t.equal(await text('/d/a'), 'acaacc\0\0')
  const scar = flip(0)
  t.strictSame([scar.path, scar.remains()], ['/d/a', true])
  await files.remove('/d/a')
  await keep('/d/a', 'new')
  t.notOk(scar.remains())
})

t.test('a disk in memory keeps, loses or tears the batch that it was writing', async t => {
  const clock = new VirtualClock()
  const write = (position: number): ReplicaRecord => ({
    type: 'write',
    position,
    proposal: 1,
    learned: true,
    value: { type: 'NOP' },
  })
  const open = async (disk: MemoryDisk) => {
    const storage = disk.storage(clock)
    const records: ReplicaRecord[] = []
    const warnings = await storage.open(
      record => void records.push(record),
      () => [],
    )
    return { storage, records, cut: warnings.map(({ cutBytes }) => cutBytes) }
  }
  for (const [fate, isWriting, records, cut] of [
    ['lost', true, [write(0)], []],
    ['kept', true, [write(0), write(1)], []],
    ['torn', true, [write(0)], [1]],
    ['kept', false, [write(0)], []],
    ['torn', false, [write(0)], []],
  ] as const) {
    const disk = new MemoryDisk()
    const first = await open(disk)
    t.strictSame(first.cut, [])
    void first.storage.persist([write(0)])
    await clock.advance(1)
    if (isWriting) void first.storage.persist([write(1)])
    await clock.settle()
    disk.crash(fate)
    await clock.advance(1)
    const again = await open(disk)
    t.strictSame([again.records, again.cut, disk.syncs], [records, cut, 1], fate)
    disk.crash()
    t.strictSame((await open(disk)).cut, [], 'it is cut once')
  }

  const disk = new MemoryDisk()
  const { id } = disk
  const { storage } = await open(disk)
  t.strictSame([storage.id, storage.isBehind], [id, false])
  t.throws(() => disk.storage(clock), /one storage at a time/)
  storage.note([write(0), write(1), { type: 'promise', position: 1, promised: 2 }])
  await storage.truncate(1)
  t.strictSame(await storage.read(1), write(1))
  await t.rejects(storage.read(0), /there is a value at 0/)
  await Promise.all([storage.seal(), clock.advance(1)])
  t.equal(disk.records.length, 3)
  storage.note([write(2)])
  await Promise.all([storage.close(), clock.advance(1)])
  const second = await open(disk)
  t.equal(second.records.length, 4)
  disk.failure = new Error('broken')
  await Promise.all([t.rejects(second.storage.persist([write(3)]), /broken/), clock.advance(1)])
  await second.storage.close()
  void (await open(disk)).storage.persist([write(3)])
  await clock.settle()
  disk.crash('torn')
  disk.wipe()
  const { records, cut } = await open(disk)
  t.strictSame([records, cut], [[], []])
  t.not(disk.id, id)
})

t.test('sandboxes have directories, files and links', async t => {
  const clock = new VirtualClock(7)
  const files = new MemoryFiles(clock)
  await files.makeDirectory('/w//runs/one/', 0o750)
  await clock.advance(1)
  await files.makeDirectory('/w/runs', 0o700)
  await files.linkLatest('/w/runs/latest', '/w/runs/one')
  await files.linkLatest('/w/near', 'runs//latest/')
  await files.linkLatest('/w/loop', 'loop')
  files.append('/w/runs/one/out', 'ab')
  files.append('/w/near/out', 'cde')
  const [runs, out] = ['/w/runs', '/w/runs/one/out']
  t.strictSame(files.paths, [
    '/w',
    '/w/loop',
    '/w/near',
    runs,
    `${runs}/latest`,
    `${runs}/one`,
    out,
  ])
  const owned = { nlink: 1, user: 'root', group: 'root' }
  const directory = { ...owned, kind: 'directory', sizeBytes: 4096, mtimeMs: 7 }
  const file = { ...owned, kind: 'file', sizeBytes: 5, mode: 0o100644, mtimeMs: 8 }
  t.strictSame(await files.status(runs), { ...directory, mode: 0o40755 })
  t.strictSame(await files.status('/w/near'), { ...directory, mode: 0o40750 })
  t.strictSame([await files.status(out), await files.status('/w/none')], [file, undefined])
  t.strictSame([await files.list(runs), await files.list('/w/near')], [['latest', 'one'], ['out']])
  t.strictSame(await files.read('/w/near/out', 1, 3), bytesOf('bcd'))
  await t.rejects(files.read(runs, 0, 1), ENOENT)
  await t.rejects(files.read('/none', 0, 1), ENOENT)
  t.strictSame([files.text(out), files.text(runs)], ['abcde', undefined])
  for (const [path, real] of [
    ['/w/./near/../one//out', out],
    ['/w/../..', '/'],
    ['/w/loop', undefined],
    ['/w/none/..', undefined],
    [`/w${'/runs/latest/../..'.repeat(40)}`, '/w'],
    [`/w${'/runs/latest/../..'.repeat(41)}`, undefined],
  ] as const) {
    t.equal(await files.resolve(path), real, path.slice(0, 30))
  }
  files.failure = new Error('full')
  await t.rejects(files.list(runs), /full/)
})

t.test('checkpoints are written whole or in place, listed and removed', async t => {
  const disk = new MemoryCheckpoints()
  await t.rejects(disk.writeAt('/m/b/log', 0, 'x', false), ENOENT)
  for (const path of ['/m/b/one', '/m/b/two', '/m/bb', '/m/a', '/n/c']) await disk.write(path, '')
  await t.rejects(disk.writeAt('/m/a/log', 0, 'x', false), ENOENT)
  await disk.writeAt('/m/b/log', 0, 'abcdef', false)
  await disk.writeAt('/m/b/log', 1, 'XY', false)
  t.equal(await disk.read('/m/b/log'), 'aXYdef')
  await disk.writeAt('/m/b/log', 2, 'Z', true)
  t.equal(await disk.read('/m/b/log'), 'aXZ')
  t.strictSame(await disk.list('/m'), ['a', 'b', 'bb'])
  await disk.link('/m/latest', '/m/b')
  t.equal(await disk.readLink('/m/latest'), '/m/b')
  for (const path of ['/m/b', '/m/a', '/m/latest']) await disk.remove(path)
  t.strictSame([await disk.list('/m'), await disk.readLink('/m/latest')], [['bb'], undefined])
  disk.failure = new Error('full')
  await t.rejects(disk.write('/m/a', ''), /full/)
})

t.test('a checkpoint that waits for a slow disk dies with its process', async t => {
  const disk = new MemoryCheckpoints()
  let release!: () => void
  disk.held = new Promise(resolve => (release = resolve))
  const dead = disk.write('/dead', '')
  disk.crashed()
  const living = disk.write('/living', '')
  t.equal(await soFar(living), 'pending')
  release()
  t.strictSame([await soFar(dead), await soFar(living)], ['pending', undefined])
  t.strictSame([...disk.files.keys()], ['/living'])
})

t.test('the small shell knows a few commands', async t => {
  const ran = (...argv: [string, ...string[]]) => Object.values(shellProgram({ argv }))
  const sh = (script: string) => ran('/bin/sh', '-c', script)
  t.strictSame(sh('sleep 1.5; echo a  b;sleep 2;echo'), [3_500, 0, 'a b\n\n', ''])
  t.strictSame(sh('exit 3; echo no'), [0, 3, '', ''])
  t.strictSame(sh('false'), [0, 1, '', ''])
  for (const last of ['true', ': x', '', 'exit']) t.strictSame(sh(`false; ${last}`), [0, 0, '', ''])
  t.strictSame(sh('a; b'), [0, 127, '', 'sh: 1: a: not found\nsh: 1: b: not found\n'])
  t.strictSame(ran('echo', '-c', 'x'), [0, 0, '-c x\n', ''])
  t.equal(ran('/bin/sh', '-e', 'true')[1], 127)
})

function machineOf(options: Partial<VirtualProcessesOptions> = {}) {
  const clock = new VirtualClock(0)
  const processes = new VirtualProcesses({ clock, ...options })
  const launch = (containerId: string, script: string, survives = false) => {
    const argv: LaunchSpec['argv'] = ['/bin/sh', '-c', script]
    const paths = { cwd: '/', stdoutPath: '/out', stderrPath: '/err' }
    return processes.launch({ containerId, argv, env: {}, ...paths, survives })
  }
  return { clock, processes, launch }
}

t.test('a process writes, and ends once: by itself or by a signal that it heeds', async t => {
  const files = new MemoryFiles(new VirtualClock())
  const ends: number[] = []
  const stubborn = { ignoresSigterm: true, onEnd: (status: number) => void ends.push(status) }
  const { clock, processes, launch } = machineOf({
    files,
    program: ({ containerId }) => (containerId === 'stubborn' ? stubborn : undefined),
  })
  const all = [
    await launch('own', 'echo hi; what; sleep 1; exit 3'),
    await launch('meek', 'sleep 9'),
    await launch('stubborn', ''),
  ]
  const exits = () => Promise.all(all.map(({ exited }) => soFar(exited)))
  t.strictSame([files.text('/out'), files.text('/err')], ['hi\n', 'sh: 1: what: not found\n'])
  for (const pid of [1_001, 1_002, 5]) processes.killTree(pid, 'SIGTERM')
  t.equal(clock.pending, 1)
  await clock.advance(1_000)
  t.strictSame(await exits(), [3 << 8, 15, 'pending'])
  t.strictSame(
    [processes.living.map(({ pid }) => pid), processes.launched.map(({ isAlive }) => isAlive)],
    [[1_002], [false, false, true]],
  )
  processes.killAll()
  processes.launched[2]!.end(0)
  t.strictSame([await exits(), ends], [[3 << 8, 15, 9], [9]])
  t.strictSame([processes.launched[2]!.signals, processes.remembered], [['SIGTERM', 'SIGKILL'], []])
  processes.failure = new Error('EAGAIN')
  await t.rejects(launch('more', ''), /EAGAIN/)
})

t.test('a paused parent is notified of exits later, and a dead one starts nothing', async t => {
  const { clock, processes, launch } = machineOf({ launchMs: 5 })
  const parent = clock.fork()
  processes.parent = parent
  const launching = launch('a', 'true')
  await clock.advance(4)
  t.equal(processes.launched.length, 0)
  clock.delay(1, () => parent.pause())
  await clock.advance(1)
  const { exited } = await launching
  t.strictSame([processes.alive, await soFar(exited)], [0, 'pending'])
  parent.unpause()
  await clock.settle()
  t.equal(await soFar(exited), 0)
  void launch('b', 'true')
  parent.stop()
  await clock.advance(10)
  t.equal(processes.launched.length, 1)
})

t.test('the next agent finds the containers that survived, and the ends it missed', async t => {
  const limitation = { reason: 'REASON_CONTAINER_LIMITATION', message: '', resources: [] } as const
  const { clock, processes, launch } = machineOf({
    program: spec => ({ ...shellProgram(spec), limitation }),
  })
  await launch('mortal', 'sleep 9')
  const long = await launch('long', 'sleep 9; exit 2', true)
  for (const id of ['short', 'stray']) await launch(id, 'sleep 1; exit 1', true)
  await launch('unknown', 'sleep 99', true)
  processes.agentDied()
  t.equal(processes.alive, 4)
  await clock.advance(1_000)
  t.strictSame(processes.remembered, ['short', 'stray'])
  const known = ['mortal', 'long', 'short'].map(containerId => ({ containerId, cwd: '/' }))
  const found = await processes.recover(known)
  t.strictSame([[...found.keys()], processes.remembered], [['long', 'short'], ['short']])
  t.strictSame([processes.alive, found.get('long')?.limitation?.()], [1, limitation])
  await clock.advance(8_000)
  t.strictSame(await Promise.all([long, ...found.values()].map(({ exited }) => soFar(exited))), [
    'pending',
    2 << 8,
    1 << 8,
  ])
  processes.forget('short')
  t.strictSame(processes.remembered, ['long'])
  await launch('last', 'sleep 9', true)
  processes.rebooted()
  t.strictSame([processes.alive, processes.remembered], [0, []])
})

t.test('probes succeed, or hang until they are aborted', async t => {
  const probes = new VirtualProbes()
  const stop = new AbortController()
  let begun = 0
  const ask = (type: string) =>
    probes.ask({ type } as never, {} as never, stop.signal, () => begun++)
  t.strictSame(await Promise.all(['COMMAND', 'HTTP', 'TCP'].map(ask)), [
    { type: 'COMMAND', exitCode: 0 },
    { type: 'HTTP', statusCode: 200 },
    { type: 'TCP', succeeded: true },
  ])
  probes.answers = () => 'never'
  const silent = ask('TCP')
  t.strictSame([await soFar(silent), probes.pending, begun], ['pending', 1, 4])
  stop.abort()
  t.strictSame([await soFar(silent), probes.pending], [undefined, 0])
  t.strictSame(probes.asked[3], { probe: { type: 'TCP' }, task: {} })
})
