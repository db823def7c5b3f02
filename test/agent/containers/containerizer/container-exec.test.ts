// Running commands in a mocked container: their command lines, and the wait for a container that is
// still starting.

import t from 'tap'
import {
  type RunningContainer,
  ContainerExec,
} from '../../../../src/agent/containers/containerizer/container-exec.ts'
import { addVolumes } from '../../../../src/agent/containers/containerizer/add-volumes.ts'
import type { Entrance, Launcher } from '../../../../src/agent/containers/launchers/launcher.ts'
import { emptyPlan, type LaunchPlan } from '../../../../src/agent/containers/spec/launch-plan.ts'
import type { Mount } from '../../../../src/agent/containers/spec/mount.ts'
import type { LaunchSpec } from '../../../../src/agent/containers/spec/processes.ts'
import { describeWaitStatus } from '../../../../src/agent/machine/processes/wait-status.ts'
import { silentLogger } from '../../../../src/base/log.ts'
import { World } from '../../../../src/sim/world.ts'
import { resume } from '../../local-runtime.ts'
import { VOLUME } from '../../volume.ts'

const MOUNT: Mount = {
  kind: 'bind',
  source: '/volumes/v',
  at: { in: 'sandbox', path: 'data' },
  isReadOnly: false,
}
const FULL: Partial<LaunchPlan> = {
  namespaces: new Set(['mount', 'pid'] as const),
  mounts: [MOUNT],
  env: { OF: 'image' },
  prefix: [['setpriv', '--']],
  secrets: [{ path: '/s', data: Buffer.of(1), owner: undefined }],
}

/** A running container `c`. `runs` are the programs that entered it. */
function scene(plan: Partial<LaunchPlan> = {}, launcher: Partial<Launcher> = {}) {
  const world = new World({ log: silentLogger })
  const runs: unknown[] = []
  const done: string[] = []
  const status = { is: 0 }
  const variables = [
    { name: 'A', value: 'container' },
    { name: 'B', value: 'container' },
  ]
  const container: RunningContainer = {
    id: 'c',
    pid: 1,
    plan: { ...emptyPlan(), ...plan },
    cwd: '/box',
    joined: new Set(),
    command: { environment: { variables } },
  }
  const containers = new Map([['c', container]])
  const exec = new ContainerExec({
    launcher: {
      entrance: (): Entrance => ({ front: ['enter'], env: { MARK: 'c' }, pid: 8 }),
      killTree: (pid: number, signal: string) => void done.push(`${signal} ${pid}`),
      release: async (id: string) => void done.push(`release ${id}`),
      mounting: ({ at }: Mount) => ['mount', at.path],
      ...launcher,
    } as unknown as Launcher,
    clock: world.clock,
    resume,
    run: async (program, stop) => {
      runs.push(program)
      return stop.aborted ? 9 : status.is
    },
    containers,
  })
  return { world, runs, done, status, container, containers, exec }
}

const command = { environment: { variables: [{ name: 'B', value: 'own' }] } }
const PROGRAM = { containerId: 'c', argv: ['check', 'it'], env: { A: '0', C: '0' } } as const
const { signal } = new AbortController()

t.test("a command gets the container's environment, overridden by its own variables", async t => {
  const { exec, runs, status } = scene(FULL)
  status.is = 3
  t.equal(await exec.exec({ ...PROGRAM, command }, signal), 3)
  const env = { A: 'container', B: 'own', C: '0', OF: 'image', MARK: 'c' }
  const argv = ['enter', 'setpriv', '--', 'check', 'it']
  t.strictSame(runs, [{ argv, env, cwd: '/box' }])
  t.equal(await exec.exec(PROGRAM, AbortSignal.abort()), 9)
  const loud = { ...PROGRAM, env: { LD_PRELOAD: 'x' } }
  await exec.exec(loud, signal)
  t.match(runs[2], { argv: ['enter', 'setpriv', '--', /env$/], env: { LD_PRELOAD: undefined } })
})

t.test('a session joins the existing namespaces', async t => {
  const launched: unknown[] = []
  const prepared: LaunchSpec[] = []
  let end: (status: number) => void = () => {}
  const { exec, done, container } = scene(FULL, {
    prepare: spec => void prepared.push(spec),
    launch: async (...all) => {
      launched.push(all)
      const exited = new Promise<number>(resolve => (end = resolve))
      return { pid: 5, exited, input: 'in', output: 'out' } as never
    },
  })
  const terminal = { rows: 1, columns: 2 }
  const joined = await exec.join({ ...PROGRAM, command, name: 'n', terminal, argv0: 'it' })
  const spec = {
    containerId: 'c..n',
    argv: ['check', 'it'],
    argv0: 'it',
    cwd: '/box',
    env: { A: 'container', B: 'own', C: '0', OF: 'image' },
    stdoutPath: '',
    stderrPath: '',
  }
  const plan = {
    ...emptyPlan(),
    env: FULL.env,
    prefix: FULL.prefix,
    joins: { pid: 8, namespaces: FULL.namespaces },
    isAttached: true,
    terminal,
  }
  t.strictSame(launched, [[spec, plan]])
  t.strictSame(prepared, [spec])
  t.match(joined, { pid: 5, input: 'in', output: 'out' })
  t.strictSame([...container.joined], [5], 'it is killed with the container')
  end(4)
  t.equal(await joined.exited, 4)
  t.strictSame([...container.joined], [])
  t.strictSame(done, ['release c..n'])
  await exec.join({ ...PROGRAM, name: 'm' })
  t.notOk('argv0' in (launched[1] as object[])[0]!)
})

t.test('a session that never ran exits with status 125', async t => {
  const { exec, done } = scene(
    {},
    {
      launch: async () => ({
        pid: 2,
        exited: Promise.resolve(0),
        whyNeverRan: () => 'it could not enter its control group',
      }),
    },
  )
  const joined = await exec.join({ ...PROGRAM, name: 'n' })
  t.equal(describeWaitStatus(await joined.exited), 'exited with status 125')
  t.strictSame(done, ['release c..n'])
})

t.test('a session is cleaned up if it fails to start, or if the container has exited', async t => {
  const failing = scene({}, { launch: () => Promise.reject(new Error('no room')) })
  await t.rejects(failing.exec.join({ ...PROGRAM, name: 'n' }), { message: 'no room' })
  t.strictSame(failing.done, ['release c..n'])
  const late = scene(
    {},
    {
      launch: async () => {
        late.containers.delete('c')
        return { pid: 2, exited: Promise.resolve(9) }
      },
    },
  )
  const { exited } = await late.exec.join({ ...PROGRAM, name: 'n' })
  t.equal(await exited, 9)
  t.strictSame(late.done, ['SIGKILL 2', 'release c..n'])
})

t.test('a command waits up to two seconds for a starting container', async t => {
  const refused = {
    code: 'not_found',
    message: 'The container is not running, or cannot be entered.',
  }
  let looks = 0
  const opensAt = (look: number) =>
    scene(
      {},
      {
        entrance: () => (++looks < look ? undefined : { front: ['enter'], env: {}, pid: 1 }),
      },
    )
  const soon = opensAt(3)
  const started = soon.exec.exec(PROGRAM, signal)
  await soon.world.advance(39)
  t.strictSame([looks, soon.runs.length], [2, 0])
  await soon.world.advance(1)
  t.equal(await started, 0)

  const never = opensAt(Infinity)
  looks = 0
  const refusal = t.rejects(never.exec.exec(PROGRAM, signal), refused)
  await never.world.advance(10_000)
  await refusal
  t.equal(looks, 100)

  const ending = opensAt(Infinity)
  const gone = t.rejects(ending.exec.exec(PROGRAM, signal), refused)
  ending.containers.set('c', { ...ending.container, pid: 2 })
  looks = 0
  await ending.world.advance(10_000)
  await gone
  t.equal(looks, 0, 'another container has its name')

  await t.rejects(scene({ isClosed: true }).exec.exec(PROGRAM, signal), refused)
  await t.rejects(scene().exec.exec({ ...PROGRAM, containerId: 'x' }, signal), refused)
})

t.test(
  'added volumes are mounted if the container has a mount namespace, and linked otherwise',
  async t => {
    const used: string[] = []
    const uses = {
      add: (id: string, _: unknown, sandbox = 'nowhere') => used.push(`${id} links in ${sandbox}`),
      use: (id: string) => used.push(`${id} mounts`),
    } as never
    const namespaces = new Set(['mount'] as const)
    const add = async ({ exec, container }: ReturnType<typeof scene>) => {
      await addVolumes('c', [VOLUME], container, { exec, uses })
      return used.splice(0)
    }
    const mounting = scene({ namespaces })
    t.strictSame(await add(mounting), ['c mounts'])
    t.strictSame(mounting.runs, [{ argv: ['enter', 'mount', 'data'], env: {}, cwd: '/' }])
    t.strictSame(await add(scene()), ['c links in /box'])
    t.strictSame(await add(scene({ namespaces, root: {} as never })), ['c links in nowhere'])
    await addVolumes('c', [VOLUME], undefined, { exec: mounting.exec, uses })
    t.strictSame(used.splice(0), ['c links in nowhere'])

    mounting.status.is = 1
    const failed = { code: 'not_permitted', message: /failed to mount a volume at 'data'/ }
    await t.rejects(add(mounting), failed)
    await t.rejects(add(scene({ namespaces, isClosed: true })), failed)
    await t.rejects(add(scene({ namespaces }, { mounting: undefined! })), failed)
    const { exec, runs } = scene({ namespaces })
    const other: Mount = { ...MOUNT, at: { in: 'sandbox', path: 'other' } }
    await exec.mount('c', [MOUNT, other])
    t.match(runs, [{ argv: { 2: 'data' } }, { argv: { 2: 'other' } }])
    await t.rejects(exec.mount('x', [MOUNT]), failed)
  },
)
