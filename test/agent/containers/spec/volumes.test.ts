// Volumes from the parent's sandbox: which parts of it a container may see.

import t from 'tap'
import type { ContainerConfig } from '../../../../src/agent/containers/spec/container.ts'
import {
  type PersistentVolume,
  persistentVolumes,
} from '../../../../src/agent/containers/spec/persistent-volumes.ts'
import {
  kindOf,
  volumeMounts,
  whyNoVolumes,
  persistentMounts,
} from '../../../../src/agent/containers/spec/volumes.ts'
import {
  type MachinePaths,
  machinePaths,
} from '../../../../src/agent/machine/disk/machine-paths.ts'

t.test('maps volumes to the isolators that they require', async t => {
  const of = (volume: object) => kindOf({ mode: 'RW', container_path: 'x', ...volume })
  const typed = (type: string, more: object = {}) => ({ source: { type, ...more } })
  const secret = (more: object) => typed('SECRET', { secret: more })
  const kinds: [object, string][] = [
    [{ host_path: '/a' }, 'host_path'],
    [{ host_path: 'a' }, 'sandbox_path'],
    [typed('HOST_PATH', { host_path: { path: '/a' } }), 'host_path'],
    [typed('SANDBOX_PATH'), 'sandbox_path'],
    [secret({ type: 'VALUE', value: { data: '' } }), 'secret'],
  ]
  for (const [volume, kind] of kinds) t.equal(of(volume), kind, JSON.stringify(volume))
  const shared = { path: '/a', mount_propagation: { mode: 'BIDIRECTIONAL' } }
  const reference = /^secret volumes by reference/
  const unsupported: [object, RegExp][] = [
    [{ image: { type: 'DOCKER' }, host_path: '/a' }, /^volumes with an image$/],
    [{}, /^volumes without a source$/],
    [typed('HOST_PATH', { host_path: shared }), /BIDIRECTIONAL/],
    [secret({ type: 'REFERENCE', value: { data: '' } }), reference],
    [secret({ type: 'VALUE' }), reference],
    [typed('DOCKER_VOLUME'), /^volumes of type DOCKER_VOLUME$/],
    [{ source: {} }, /^volumes of type UNKNOWN$/],
  ]
  for (const [volume, why] of unsupported) t.match(of(volume), { unsupported: why })
  const volumes = [
    { mode: 'RW' as const, container_path: 'x', host_path: 'a' },
    { mode: 'RW' as const, container_path: 'x', host_path: '/a' },
  ]
  const why = (...isolators: string[]) =>
    whyNoVolumes({ type: 'MESOS', volumes }, name => isolators.includes(name))
  t.equal(why('volume/sandbox_path', 'volume/host_path'), undefined)
  t.equal(why('volume/sandbox_path'), "volumes without the isolator 'volume/host_path'")
  t.equal(
    whyNoVolumes({ type: 'MESOS' }, () => false),
    undefined,
  )
  const odd = { type: 'MESOS' as const, volumes: [{ mode: 'RW' as const, container_path: 'x' }] }
  t.equal(
    whyNoVolumes(odd, () => true),
    'volumes without a source',
  )
})

t.test('host volumes are mounted only at their container paths', async t => {
  const made: string[] = []
  const there = new Map([
    ['/file', 'file'],
    ['/dir', 'directory'],
    ['/link', 'directory'],
    ['/top', 'directory'],
  ])
  const machine: MachinePaths = {
    kindOf: path => there.get(path) as 'file' | undefined,
    resolve: path => ({ '/link': '/real', '/top': '/' })[path] ?? path,
    make: path => {
      made.push(path)
      if (path === '/new') there.set(path, 'directory')
    },
  }
  const mounts = (host_path: string, container_path: string, rootfs?: string) =>
    volumeMounts(
      'host_path',
      {
        containerId: 'a',
        resources: { cpus: 1, memMb: 32 },
        limits: {},
        sandbox: '/box',
        info: { type: 'MESOS', volumes: [{ mode: 'RO', container_path, host_path }] },
        ...(rootfs !== undefined && { rootfs }),
      },
      machine,
    )
  const mount = (source: string, isFile: boolean, at: object) => [
    { kind: 'bind', source, isFile, at, isReadOnly: true },
  ]
  const root = (path: string) => ({ in: 'root', path })
  t.strictSame(mounts('/file', 'x'), mount('/file', true, { in: 'sandbox', path: 'x' }))
  t.strictSame(mounts('/dir', '/link'), mount('/dir', false, root('/real')))
  t.strictSame(mounts('/dir', '/none', '/root'), mount('/dir', false, root('/none')))
  t.strictSame(made, [])
  t.strictSame(mounts('/new', '/dir'), mount('/new', false, root('/dir')))
  t.throws(() => mounts('/none', 'x'), /the host path '\/none' of a volume does not exist/)
  t.strictSame(made, ['/new', '/none'])
  t.throws(() => mounts('/a\0b', 'x'), /does not exist/)
  for (const [source, at] of [
    ['/dir', '/file'],
    ['/file', '/dir'],
    ['/dir', '/top'],
    ['/dir', '/none'],
  ] as const) {
    t.throws(() => mounts(source, at), /the host has no such (file|directory)$/, at)
  }
})

const nothing: MachinePaths = { kindOf: () => undefined, resolve: () => undefined }

function mountsOf(path: string, volumes: readonly PersistentVolume[] = []) {
  const source = { type: 'SANDBOX_PATH', sandbox_path: { type: 'PARENT', path } } as const
  const config: ContainerConfig = {
    containerId: 'a',
    resources: { cpus: 1, memMb: 32 },
    limits: {},
    sandbox: '/pod/containers/a',
    parentSandbox: '/pod',
    parent: { id: 'pod', info: undefined, volumes },
    rootfs: '/image',
    info: { type: 'MESOS', volumes: [{ mode: 'RW', container_path: 'shared', source }] },
  }
  return volumeMounts('sandbox_path', config, nothing)
}

t.test("a task of a group sees the volume of its group's executor", async t => {
  const volume = {
    id: 'v1',
    path: '/work/volumes/roles/db/v1',
    containerPath: 'data',
    isReadOnly: false,
    isShared: false,
    isWholeDisk: false,
    sizeMb: 100,
  }
  t.match(mountsOf('data', [volume]), [{ source: volume.path, below: '' }])
  t.match(mountsOf('data/log', [{ ...volume, isReadOnly: true }]), [
    { source: volume.path, below: 'log', isReadOnly: true },
  ])
  t.match(mountsOf('database', [volume]), [{ source: '/pod', below: 'database' }])
})

t.test("tasks of a group share a directory, but not their siblings' sandboxes", async t => {
  t.match(mountsOf('data/common'), [{ source: '/pod', below: 'data/common', isReadOnly: false }])
  for (const path of ['containers', 'containers/b', './tasks/b']) {
    t.throws(() => mountsOf(path), /of the parent is reserved/, path)
  }
  t.throws(() => mountsOf('/etc'), /is not relative/)
})

t.test('a container without volumes has no mounts for them', t => {
  t.strictSame(persistentMounts({}, machinePaths), [])
  t.strictSame(volumeMounts('host_path', {} as never, machinePaths), [])
  const disks = [{ persistence: { id: 'p' } }, { volume: { container_path: 'd', mode: 'RW' } }]
  const halves = disks.map(disk => ({ name: 'disk', type: 'SCALAR', disk }))
  t.strictSame(persistentVolumes(halves as never, '/work'), [])
  t.strictSame(persistentVolumes(undefined, '/work'), [])
  t.end()
})
