// Real containers for tests: each place has a containerizer with its own control groups, which must all be removed in the end.

import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import type { Test } from 'tap'
import { whyNoCgroups } from '../../src/agent/containers/launchers/linux/cgroup-tree.ts'
import type { Containerizer } from '../../src/agent/containers/containerizer/containerizer.ts'
import { ContainerizerActor } from '../../src/agent/containers/containerizer/containerizer-actor.ts'
import { startContainerizer } from '../../src/agent/containers/containerizer/start.ts'
import type { ContainerizerStart } from '../../src/agent/containers/containerizer/start-options.ts'
import { isolationOf } from '../../src/agent/options.ts'
import type { LaunchSpec } from '../../src/agent/containers/spec/processes.ts'
import { describeWaitStatus } from '../../src/agent/machine/processes/wait-status.ts'
import { silentLogger } from '../../src/base/log.ts'
import { flagsOf } from './flags.ts'
import { localRuntime } from './local-runtime.ts'

export const HIERARCHY = '/sys/fs/cgroup'
/** Whether the machine has only control groups v2. `npm run machine` starts such a machine. */
export const isUnified = existsSync(`${HIERARCHY}/cgroup.controllers`)
/** The hierarchy of control groups v2. On a machine that also has v1, it may have no controllers. */
export const V2 = isUnified ? HIERARCHY : `${HIERARCHY}/unified`

/** Options for tests of real containers: the reason to skip them, if there is one. */
export const skip: { readonly skip: string | false } = { skip: whyNone(HIERARCHY) }
export const skipV2: { readonly skip: string | false } = { skip: whyNone(V2) }

const hasBpf = existsSync('/usr/sbin/bpftool') && existsSync('/sys/fs/bpf')

/** The two ways of the kernel to hold containers to a list of devices: options of a test, and flags of the agent. */
export const DEVICE_LISTS: readonly (readonly [
  version: string,
  options: { readonly skip: string | false },
  ...flags: string[],
])[] = [
  ['v1', { skip: skip.skip || (isUnified && 'there are control groups v2 only') }],
  [
    'v2',
    { skip: skipV2.skip || (!hasBpf && 'there is no bpftool: apt-get install bpftool') },
    `--cgroups_hierarchy=${V2}`,
  ],
]

function whyNone(hierarchy: string): string | false {
  const why = whyNoCgroups(hierarchy)
  return why === undefined ? false : `containers need control groups: ${why}`
}

/** The directory of a group under a controller, whichever version the machine has. */
export function groupAt(controller: string, path: string): string {
  return isUnified ? `${HIERARCHY}/${path}` : `${HIERARCHY}/${controller}/${path}`
}

/** The processes of a container, including its init. */
export function processesIn(root: string, containerId: string): number[] {
  const group = groupAt('freezer', `${root}/${containerId}`)
  const text = readFileSync(`${group}${isUnified ? '/leaf' : ''}/cgroup.procs`, 'utf8')
  return text.trim().split('\n').filter(Boolean).map(Number)
}

/** Waits for something that other processes do, for at most ten seconds. */
export async function until(
  reached: () => boolean | Promise<boolean>,
  what: string,
): Promise<void> {
  for (let i = 0; i < 1000; i++) {
    if (await reached()) return
    await new Promise(resolve => setTimeout(resolve, 10))
  }
  throw new Error(`not within ten seconds: ${what}`)
}

/** Measures a container. */
export async function usageOf(
  processes: Pick<Containerizer, 'refreshUsage' | 'usage'>,
  id: string,
) {
  await processes.refreshUsage()
  return processes.usage(id)
}

export interface Ended {
  readonly how: string
  readonly whyNeverRan: string | undefined
  readonly limitation: ReturnType<NonNullable<Launched['limitation']>>
}

type Launched = Awaited<ReturnType<ContainerizerActor['launch']>>

export interface Place {
  readonly top: string
  readonly root: string
  readonly processes: ContainerizerActor & Pick<Containerizer, 'pruneImages'>
  readonly spec: (script: string, more?: Partial<LaunchSpec>) => LaunchSpec
  /** Runs a script to its end. */
  readonly run: (script: string, more?: Partial<LaunchSpec>) => Promise<Ended>
  /** The text of a file of the sandbox. */
  readonly text: (name: string) => string
  /** Groups of this place that are there. */
  readonly groups: () => string[]
}

let count = 0

/** Starts the containerizer of an agent with these flags. */
export function containerizer(runtimeDir: string, ...argv: string[]): Promise<ContainerizerActor> {
  return nextContainerizer({ runtimeDir }, ...argv)
}

/** Starts the containerizer of an agent that may have had predecessors. */
export async function nextContainerizer(
  more: Pick<
    ContainerizerStart,
    'runtimeDir' | 'token' | 'recoveryTimeoutMs' | 'workDir' | 'fetch' | 'gpus'
  >,
  ...argv: string[]
): Promise<Place['processes']> {
  const flags = flagsOf(...argv)
  const runtime = localRuntime()
  let inner: Containerizer
  const actor = await ContainerizerActor.spawn(runtime, async services => {
    inner = await startContainerizer({
      flags,
      launcher: flags.launcher ?? 'posix',
      isolation: isolationOf(flags.isolation),
      ...more,
      machineBytes: 2 ** 33,
      ports: [{ begin: 31_000, end: 32_000 }],
      runtime,
      ...services,
      log: silentLogger,
    })
    return inner
  })
  return Object.assign(actor, { pruneImages: inner!.pruneImages.bind(inner!) })
}

export function place(t: Test, isolation: string, ...more: string[]): Promise<Place> {
  return placeWith(t, () => ['--isolation=' + isolation, ...more])
}

/** A place whose containers can have these GPUs. */
export function placeOfGpus(
  t: Test,
  gpus: ContainerizerStart['gpus'],
  ...flags: readonly string[]
): Promise<Place> {
  return placeWith(t, () => ['--isolation=cgroups/devices,gpu/nvidia', ...flags], gpus)
}

/**
 * Toolboxes that were made for places of this process. They depend only on the machine's programs, and making one takes a second, so
 * later places get links to them.
 */
let toolboxes: string | undefined

function lendToolboxes(runtimeDir: string): void {
  mkdirSync(runtimeDir)
  if (toolboxes === undefined) return
  for (const name of readdirSync(toolboxes)) {
    symlinkSync(`${toolboxes}/${name}`, `${runtimeDir}/${name}`)
  }
}

function keepToolboxes(runtimeDir: string): void {
  for (const entry of readdirSync(runtimeDir, { withFileTypes: true })) {
    if (!entry.isDirectory() || !entry.name.startsWith('dev-')) continue
    if (toolboxes === undefined) {
      const made = (toolboxes = mkdtempSync(`${tmpdir()}/mesos-toolboxes-`))
      process.once('exit', () => rmSync(made, { recursive: true }))
    }
    renameSync(`${runtimeDir}/${entry.name}`, `${toolboxes}/${entry.name}`)
    symlinkSync(`${toolboxes}/${entry.name}`, `${runtimeDir}/${entry.name}`)
  }
}

/** A place whose flags may name paths below its top, which is also its work directory. */
export async function placeWith(
  t: Test,
  flags: (top: string) => string[],
  gpus?: ContainerizerStart['gpus'],
): Promise<Place> {
  // The test's own directory would be removed before the teardown, and with it the records that the guard needs.
  const top = mkdtempSync(`${tmpdir()}/mesos-test-`)
  mkdirSync(`${top}/box`)
  const root = `mesos_test_${process.pid}_${++count}`
  const runtimeDir = `${top}/run`
  lendToolboxes(runtimeDir)
  const processes = await nextContainerizer(
    { runtimeDir, workDir: top, gpus },
    '--launcher=linux',
    `--cgroups_root=${root}`,
    ...flags(top),
  )
  keepToolboxes(runtimeDir)
  const groups = (): string[] =>
    [HIERARCHY, V2]
      .flatMap(at => (existsSync(at) ? readdirSync(at).map(name => `${at}/${name}`) : []))
      .concat(HIERARCHY)
      .map(at => `${at}/${root}`)
      .filter(path => existsSync(path))
  t.teardown(async () => {
    await processes.close()
    rmSync(top, { recursive: true })
    if (groups().length > 0) throw new Error(`control groups are left: ${groups().join(' ')}`)
  })
  let containers = 0
  const spec = (script: string, given: Partial<LaunchSpec> = {}): LaunchSpec => ({
    containerId: `c${++containers}`,
    argv: ['/bin/sh', '-c', script],
    env: { PATH: '/usr/bin:/bin:/usr/sbin:/sbin' },
    cwd: `${top}/box`,
    stdoutPath: `${top}/box/stdout`,
    stderrPath: `${top}/box/stderr`,
    resources: { cpus: 0.5, memMb: 64 },
    ...given,
  })
  return {
    top,
    root,
    processes,
    spec,
    groups,
    run: async (script, given) => {
      const launched = await processes.launch(spec(script, given))
      const how = describeWaitStatus(await launched.exited)
      return { how, whyNeverRan: launched.whyNeverRan?.(), limitation: launched.limitation?.() }
    },
    text: name => {
      try {
        return readFileSync(`${top}/box/${name}`, 'utf8')
      } catch {
        return ''
      }
    },
  }
}

/** A container that runs a script, for the host programs. */
export const scriptSpec = (box: string, containerId: string, script: string): LaunchSpec => ({
  containerId,
  argv: ['/bin/sh', '-c', script],
  env: { PATH: '/usr/bin:/bin' },
  cwd: box,
  stdoutPath: `${box}/stdout`,
  stderrPath: `${box}/stderr`,
})
