// Persistent volumes of real containers, in situations that risk data loss: garbage collection of
// sandboxes with mounts, unmounted disks, and users without write access.

import { execFileSync } from 'node:child_process'
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import t, { type Test } from 'tap'
import { runOptions } from '../../../../src/agent/containers/docker/run-options.ts'
import type { PersistentVolume } from '../../../../src/agent/containers/spec/persistent-volumes.ts'
import { SystemGarbageDisk } from '../../../../src/agent/gc/system-garbage-disk.ts'
import { SystemVolumes } from '../../../../src/agent/machine/disk/system-volume-files.ts'
import { volumePath } from '../../../../src/agent/machine/disk/volume-paths.ts'
import { describeWaitStatus } from '../../../../src/agent/machine/processes/wait-status.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import type { DiskSource, Resource } from '../../../../src/messages/resource.ts'
import { containerizer, place, skip } from '../../containers.ts'

const isRoot = process.geteuid?.() === 0
const asRoot = { skip: isRoot ? false : 'only root may mount and give files away' }

const resource = (id: string, role = 'eng/db', source?: DiskSource): Resource => ({
  name: 'disk',
  type: 'SCALAR',
  scalar: { value: 100 },
  reservations: [{ type: 'STATIC', role }],
  disk: {
    persistence: { id },
    volume: { container_path: 'data', mode: 'RW' },
    ...(source && { source }),
  },
})

const seen = (path: string, more: Partial<PersistentVolume> = {}): PersistentVolume => ({
  id: 'v1',
  path,
  containerPath: 'data',
  isReadOnly: false,
  isShared: false,
  isWholeDisk: false,
  sizeMb: 100,
  ...more,
})

function directory(t: Test): string {
  const top = mkdtempSync(`${tmpdir()}/mesos-volumes-`)
  t.teardown(() => rmSync(top, { recursive: true, force: true }))
  return top
}

t.test('data is stored by disk, role and id, and is deleted with its volume', async t => {
  const top = directory(t)
  const volumes = new SystemVolumes(top, silentLogger)
  const path = { type: 'PATH', path: { root: 'more/disk' } } as const
  volumes.prepare([resource('x', 'a', path)])
  t.ok(existsSync(`${top}/more/disk`))
  writeFileSync(`${top}/file`, '')
  const file = resource('x', 'a', { type: 'PATH', path: { root: 'file' } })
  t.throws(
    () => volumes.prepare([file]),
    /'.*file' of kind PATH .* cannot be used: it is not a dir/,
  )
  const all = [resource('v1'), resource('v1', 'eng'), resource('v1', 'eng', path)]
  const paths = all.map(each => volumePath(top, each))
  t.strictSame(paths, [
    `${top}/volumes/roles/eng db/v1`,
    `${top}/volumes/roles/eng/v1`,
    `${top}/more/disk/volumes/roles/eng/v1`,
  ])
  for (const each of all) {
    await volumes.make(each)
    writeFileSync(`${volumePath(top, each)}/file`, 'data')
    t.equal(statSync(volumePath(top, each)).mode & 0o777, 0o750, 'other accounts see nothing')
  }
  await volumes.make(all[0]!)
  t.ok(existsSync(`${paths[0]}/file`), 'what is there stays')
  await volumes.remove(all[0]!)
  await volumes.remove(all[2]!)
  await volumes.remove(all[2]!)
  t.strictSame(paths.map(existsSync), [false, true, false])
  await volumes.emptied()
  t.strictSame(readdirSync(`${top}/volumes/trash`), [])
  t.strictSame(readdirSync(`${top}/more/disk/volumes/trash`), [])
  t.throws(() => volumes.find(all[0]!), /the data of the persistent volume 'v1' is missing/)
})

t.test('a MOUNT disk must be mounted, and keeps its root directory', asRoot, async t => {
  const top = directory(t)
  const root = `${top}/a disk`
  mkdirSync(root)
  const whole = resource('v1', 'db', { type: 'MOUNT', mount: { root } })
  const volumes = new SystemVolumes(top, silentLogger)
  t.throws(() => volumes.prepare([whole]), /'.*a disk' of kind MOUNT is not mounted/)
  await t.rejects(volumes.make(whole), /is not mounted/)
  execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=1m', 'tmpfs', root])
  t.teardown(() => execFileSync('umount', [root]))
  volumes.prepare([whole])
  await volumes.make(whole)
  mkdirSync(`${root}/.hidden/deep`, { recursive: true })
  writeFileSync(`${root}/.hidden/deep/file`, 'data')
  const others = resource('v1', 'web', whole.disk!.source)
  await t.rejects(volumes.make(others), /has data of the role 'db', whose volume this agent/)
  await volumes.make(whole)
  await volumes.remove(whole)
  t.strictSame(readdirSync(root), [])
  await volumes.make(others)
})

for (const launcher of ['linux', 'posix'] as const) {
  const options = launcher === 'linux' ? skip : asRoot
  t.test(`under the ${launcher} launcher data outlives its container`, options, async t => {
    const { top, start } = await placeUnder(t, launcher)
    const data = `${top}/volumes/v1`
    mkdirSync(data, { recursive: true })
    const script = 'echo "$(cat data/file 2>/dev/null)x" >data/file; touch data/sub && ls data'
    for (const sandbox of ['first', 'second']) {
      const how = await start(sandbox, script, { volumes: [seen(data)], user: 'nobody' })
      t.equal(how, 'exited with status 0', readFileSync(`${top}/${sandbox}/stderr`, 'utf8'))
      t.equal(readFileSync(`${top}/${sandbox}/stdout`, 'utf8'), 'file\nsub\n')
    }
    t.equal(readFileSync(`${data}/file`, 'utf8'), 'xx\n')
    t.equal(statSync(data).uid, statSync(`${top}/first`).uid, 'it belongs to who uses it')
    await new SystemGarbageDisk(top).remove(`${top}/first`)
    t.notOk(existsSync(`${top}/first`))
    t.equal(readFileSync(`${data}/file`, 'utf8'), 'xx\n', 'and stays when the sandbox goes')
    rmSync(data, { recursive: true })
    await t.rejects(start('third', ':', { volumes: [seen(data)] }), /is missing: the directory/)
  })
}

async function placeUnder(t: Test, launcher: 'linux' | 'posix') {
  if (launcher === 'linux') {
    const { top, spec, processes } = await place(t, 'cgroups/cpu')
    execFileSync('chmod', ['o+x', top])
    return { top, start: starter(top, processes, more => spec('', more)) }
  }
  const top = directory(t)
  execFileSync('chmod', ['o+x', top])
  const processes = await containerizer(`${top}/run`)
  t.teardown(() => processes.close())
  let count = 0
  const spec = (more: object) => ({
    containerId: `c${++count}`,
    env: { PATH: '/usr/bin:/bin' },
    ...more,
  })
  return { top, start: starter(top, processes, spec as never) }
}

type Processes = Awaited<ReturnType<typeof containerizer>>
type Spec = Parameters<Processes['launch']>[0]

const starter =
  (top: string, processes: Processes, spec: (more: Partial<Spec>) => Spec) =>
  async (sandbox: string, script: string, more: Partial<Spec>): Promise<string> => {
    const cwd = `${top}/${sandbox}`
    mkdirSync(cwd)
    const launched = await processes.launch(
      spec({
        cwd,
        argv: ['/bin/sh', '-c', script],
        stdoutPath: `${cwd}/stdout`,
        stderrPath: `${cwd}/stderr`,
        ...more,
      }),
    )
    const status = await launched.exited
    return launched.whyNeverRan?.() ?? describeWaitStatus(status)
  }

t.test('data that is mounted in a sandbox survives garbage collection', asRoot, async t => {
  const top = directory(t)
  const [data, sandbox] = [`${top}/volumes/v1`, `${top}/an old sandbox`]
  for (const each of [data, `${sandbox}/data`]) mkdirSync(each, { recursive: true })
  writeFileSync(`${data}/file`, 'data')
  execFileSync('mount', ['--bind', data, `${sandbox}/data`])
  await new SystemGarbageDisk(top).remove(sandbox)
  t.notOk(existsSync(sandbox))
  t.equal(readFileSync(`${data}/file`, 'utf8'), 'data')
})

t.test('a volume can be mounted read-only, at another path, or in part', skip, async t => {
  const { top, run, text } = await place(t, 'filesystem/linux')
  const data = `${top}/volumes/v1`
  mkdirSync(`${data}/sub`, { recursive: true })
  writeFileSync(`${data}/sub/file`, 'data\n')
  const at = (container_path: string, path: string) => ({
    container_path,
    mode: 'RW' as const,
    source: { type: 'SANDBOX_PATH' as const, sandbox_path: { type: 'SELF' as const, path } },
  })
  const ended = await run(
    'cat /srv/sub/file part/file data/deep/sub/file; touch data/deep/x part/x; ls data/deep',
    {
      volumes: [seen(data, { containerPath: 'data/deep', isReadOnly: true })],
      container: {
        type: 'MESOS',
        volumes: [at('/srv', 'data/deep'), at('part', 'data/deep/sub')],
      },
    },
  )
  t.equal(ended.how, 'exited with status 0', text('stderr'))
  t.equal(text('stdout'), 'data\ndata\ndata\nsub\n')
  t.match(text('stderr'), /Read-only.*\n.*Read-only/)
})

t.test('volumes added to a running container are mounted only for it', skip, async t => {
  const { top, processes, spec, text } = await place(t, 'filesystem/linux')
  const [one, other] = ['one', 'other'].map(id => `${top}/volumes/${id}`) as [string, string]
  for (const path of [one, other]) {
    mkdirSync(path, { recursive: true })
    writeFileSync(`${path}/file`, `${path}\n`)
  }
  const wait = 'until [ -e go ]; do sleep 0.05; done'
  const command = `${wait}; cat late/file deep/down/file; echo new > late/new; touch deep/down/x; ls -ld late`
  const given = spec(command)
  const launched = await processes.launch(given)
  const volumes = [
    seen(one, { containerPath: 'late' }),
    seen(other, { id: 'v2', containerPath: 'deep/down', isReadOnly: true }),
  ]
  await processes.addVolumes(given.containerId, volumes)
  await processes.addVolumes(given.containerId, volumes)
  t.strictSame(readdirSync(`${given.cwd}/late`), [], 'the machine sees nothing there')
  // The volume is destroyed, and made anew under the same name.
  rmSync(one, { recursive: true })
  mkdirSync(one)
  writeFileSync(`${one}/file`, 'anew\n')
  await processes.addVolumes(given.containerId, volumes)
  writeFileSync(`${given.cwd}/go`, '')
  await launched.exited
  t.match(text('stdout'), `anew\n${other}\nd`)
  t.match(text('stderr'), /Read-only/)
  t.equal(readFileSync(`${one}/new`, 'utf8'), 'new\n')
  const next = spec('sleep 100')
  const { pid, exited } = await processes.launch(next)
  writeFileSync(`${next.cwd}/taken`, '')
  const taken = [seen(one, { containerPath: 'taken' })]
  await t.rejects(
    processes.addVolumes(next.containerId, taken),
    /failed to mount a volume at 'taken'/,
  )
  processes.killTree(pid, 'SIGKILL')
  await exited
})

t.test('a shared volume stays owned by its first user', skip, async t => {
  const { top, processes, spec, run } = await place(t, 'cgroups/cpu')
  const data = `${top}/volumes/v1`
  mkdirSync(data, { recursive: true })
  chownSync(data, 1, 1)
  const volumes = [seen(data, { isShared: true })]
  const first = await processes.launch(spec('sleep 100', { volumes, user: 'nobody' }))
  const { uid } = statSync(data)
  t.not(uid, 1)
  await run('true', { volumes, user: 'daemon' })
  t.equal(statSync(data).uid, uid)
  processes.killTree(first.pid, 'SIGKILL')
  await first.exited
  await run('true', { volumes, user: 'daemon' })
  t.not(statSync(data).uid, uid)
})

t.test('Docker mounts the data directly, also for sandbox volumes that point to it', async t => {
  const volumes = [seen('/work/volumes/roles/db/v1')]
  const { words } = runOptions(
    {
      containerId: 'c',
      argv: ['x'],
      env: {},
      cwd: '/box',
      stdoutPath: '',
      stderrPath: '',
      volumes,
      container: {
        type: 'DOCKER',
        docker: { image: 'mysql' },
        volumes: [
          { container_path: '/var/lib/mysql', host_path: 'data', mode: 'RW' },
          { container_path: '/log', host_path: 'data/log', mode: 'RO' },
          { container_path: '/other', host_path: 'database', mode: 'RW' },
        ],
      },
    },
    {
      token: 'abc',
      sandboxDirectory: '/mnt/mesos/sandbox',
      isCpuBounded: false,
      machineBytes: 2 ** 33,
      envPath: '/run/env',
      dns: [],
    },
  )
  t.strictSame(
    words.filter(word => word.includes('/work/') || word.includes('/other')),
    [
      '--mount=type=bind,source=/work/volumes/roles/db/v1,target=/mnt/mesos/sandbox/data',
      '--mount=type=bind,source=/work/volumes/roles/db/v1,target=/var/lib/mysql',
      '--mount=type=bind,source=/work/volumes/roles/db/v1/log,target=/log,readonly',
      '--volume=/box/database:/other:rw',
    ],
  )
})
