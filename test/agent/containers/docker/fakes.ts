// Fakes of the docker command and of containers, for tests in virtual time.

import type { Test } from 'tap'
import { DockerCgroups } from '../../../../src/agent/containers/docker/docker-cgroups.ts'
import type {
  DockerResult,
  DockerRun,
} from '../../../../src/agent/containers/docker/docker-command.ts'
import type { DockerContainer } from '../../../../src/agent/containers/docker/docker-exits.ts'
import { DockerQueries } from '../../../../src/agent/containers/docker/docker-queries.ts'
import type { LaunchSpec } from '../../../../src/agent/containers/spec/processes.ts'
import { VirtualClock } from '../../../../src/sim/virtual-clock.ts'
import { PretendedMachine, START } from '../../fake-host.ts'

export const GOOD: DockerResult = { ok: true, code: 0, stdout: '', stderr: '' }

export const BAD: DockerResult = { ok: false, code: 1, stdout: '', stderr: 'no' }

export const RUNS = { Running: true, Pid: 0, ExitCode: 0, StartedAt: '2026' }

export const inspected = (State: object = {}, more: object = {}) =>
  JSON.stringify([{ Name: '/mesos-a', State: { ...RUNS, ...State }, Config: {}, ...more }])

/** A docker command that notes when it was asked what, and answers as `answer` says. */
export function noting() {
  const clock = new VirtualClock()
  const beganMs = clock.now()
  const docker = {
    words: ['docker'],
    env: {},
    asked: [] as { atMs: number; words: string; options: DockerRun | undefined }[],
    answer: (_words: string): DockerResult | Promise<DockerResult> => GOOD,
    run: async (args: readonly string[], options?: DockerRun) => {
      docker.asked.push({ atMs: clock.now() - beganMs, words: args.join(' '), options })
      return docker.answer(args.join(' '))
    },
  }
  /** The moments of the commands that begin so, since the last question. */
  const moments = (start = ''): number[] =>
    docker.asked.splice(0).flatMap(({ atMs, words }) => (words.startsWith(start) ? atMs : []))
  return { clock, docker, moments, queries: new DockerQueries(docker, 'token') }
}

/** A container whose group has these processes. */
export function container(t: Test) {
  const machine = new PretendedMachine(t)
  const members: (number | string)[] = []
  const cgroups = { of: () => ({ read: () => members.join('\n') }) } as unknown as DockerCgroups
  const first = machine.add('first')
  const known: DockerContainer = {
    id: 'a',
    name: 'mesos-a',
    pid: 1,
    first,
    firstStart: START,
    stopSignal: 'SIGQUIT',
    resources: { cpus: 1, memMb: 64 },
    limits: {},
    kill: undefined,
    limitation: undefined,
  }
  return { ...noting(), machine, members, cgroups, first, known }
}

export const SPEC: LaunchSpec = {
  containerId: 'a',
  argv: ['/bin/sh'],
  env: {},
  cwd: '/box',
  stdoutPath: '/box/stdout',
  stderrPath: '/box/stderr',
  container: { type: 'DOCKER', docker: { image: 'i' } },
}

export const SETTINGS = {
  token: 't',
  sandboxDirectory: '/in',
  isCpuBounded: false,
  machineBytes: 1,
  dns: [],
}
