// Tasks in a real Docker: with a shell as process 1, and without any shell.

import { spawnSync } from 'node:child_process'
import { existsSync, mkdirSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import type { TaskRequest } from '../../src/framework/packing.ts'
import { Batch } from '../cluster/batch.ts'
import { DockerDaemon, IMAGE, whyNoDocker } from './docker-daemon.ts'
import { RealCluster, until } from './real-cluster.ts'

t.setTimeout(180_000)

const SERVER = `trap 'echo term; sleep 1; echo done >/dev/stdout; exit' TERM QUIT; echo up; while :; do sleep 0.1; done`
const SCRIPTS = [
  'sh -c "$SERVER"; echo next',
  `sh -c 'sh -c "$SERVER"; echo next'; echo next`,
  'sh -c "$SERVER" | cat',
  'sh -c "$SERVER" & sleep 1000; echo next',
  // A wrapper that is no shell, and dies of the signal.
  'echo | busybox xargs sh -c "$SERVER"; echo next',
]
const direct = (...args: [string, ...string[]]) => ({
  shell: false,
  value: args[0],
  arguments: args,
})
const PACE = { delay_seconds: 0, interval_seconds: 1, grace_period_seconds: 60 }

t.test('signals pass a shell, and checks need none', { skip: whyNoDocker() ?? false }, async t => {
  const cluster = new RealCluster()
  const daemon = new DockerDaemon(join(cluster.dir, 'docker'))
  try {
    const whyNot = await daemon.start()
    if (whyNot !== undefined) return void t.pass('Docker does not run here', { skip: whyNot })
    const tar = join(cluster.dir, 'static.tar')
    spawnSync('tar', ['-C', '/bin', '-cf', tar, 'busybox'])
    daemon.docker('import', '--change=ENV PATH=/', tar, 'static:test')
    const [port = 0, http = 0] = await freePorts(2)
    await cluster.startMaster()
    mkdirSync(join(cluster.dir, 'agent'))
    cluster.command('mesos-agent', [
      `--master=${cluster.address}`,
      '--ip=127.0.0.1',
      `--port=${port}`,
      `--work_dir=${join(cluster.dir, 'agent')}`,
      `--runtime_dir=${join(cluster.dir, 'agent-run')}`,
      '--containerizers=docker,mesos',
      `--docker=${daemon.command}`,
      `--docker_socket=${daemon.socket}`,
      `--resources=cpus:4;mem:1024;ports:[${http}-${http}]`,
    ])

    const inDocker = (image: string): Partial<TaskRequest> => ({
      container: { type: 'DOCKER', docker: { image } },
    })
    const environment = { variables: [{ name: 'SERVER', value: SERVER }] }
    const tasks: Partial<TaskRequest>[] = [
      ...SCRIPTS.map(value => ({
        ...inDocker(IMAGE),
        command: { value, environment },
        // Longer than the test may take: a task has to end when its server has exited.
        kill_policy: { grace_period: { nanoseconds: 600e9 } },
      })),
      {
        ...inDocker('static:test'),
        command: { shell: false, arguments: ['busybox', 'sleep', '1000'] },
        health_check: {
          type: 'COMMAND',
          command: direct('busybox', 'test', '!', '-e', '/bin/sh'),
          ...PACE,
        },
      },
      {
        ...inDocker(IMAGE),
        command: { value: `httpd -f -p 127.0.0.1:${http}; exit` },
        needs: { cpus: 0.1, mem: 64, ports: 1 },
        health_check: { type: 'TCP', tcp: { port: http }, ...PACE },
      },
    ]
    const scheduler = new Batch(
      tasks.map(() => ''),
      {},
      { master: cluster.address, cpus: 0.5 },
    )
    scheduler.waiting = scheduler.waiting.map((task, i) => ({ ...task, ...tasks[i] }))
    await cluster.run(scheduler)
    await until(() => scheduler.count('TASK_RUNNING') === tasks.length, 'all run', 90_000)
    const frameworks = join(cluster.dir, 'agent/slaves/latest/frameworks')
    const outputs = (): string[] =>
      SCRIPTS.map((_, i) =>
        join(frameworks, readdirSync(frameworks)[0]!, `executors/t${i}/runs/latest/stdout`),
      ).map(path => (existsSync(path) ? readFileSync(path, 'utf8') : ''))
    await until(() => outputs().every(text => text === 'up\n'), 'the servers run', 30_000)
    const isHealthy = (id: string): boolean =>
      scheduler.statuses.get(id)!.some(({ healthy }) => healthy)
    await until(() => isHealthy(`t${SCRIPTS.length}`), 'a check in exec form succeeds', 30_000)
    await until(
      () => isHealthy(`t${SCRIPTS.length + 1}`),
      "a container's own listener is recognised",
      30_000,
    )

    for (const i of tasks.keys()) scheduler.kill({ value: `t${i}` })
    await until(() => scheduler.count('TASK_KILLED') === tasks.length, 'all have ended', 60_000)
    t.strictSame(
      outputs(),
      SCRIPTS.map(() => 'up\nterm\ndone\n'),
    )
  } finally {
    await daemon.stop()
    t.strictSame(await cluster.stop(), [], 'no process is left')
  }
})
