// A Compose file on a real cluster with Docker: deployed, updated without downtime, rolled back,
// and with one service removed.

import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { DockerDaemon, IMAGE, whyNoDocker } from './docker-daemon.ts'
import { RealCluster, until } from './real-cluster.ts'

const why = whyNoDocker()

t.setTimeout(300_000)

const DB = `
  db:
    image: ${IMAGE}
    command: sh -c 'echo "$$GREETING" >> /data/log; exec httpd -f -p 5432 -h /data'
    environment:
      GREETING: hello \${WHOM:?}
    volumes: ["pg:/data"]
    restart: always
    expose: [5432]
    healthcheck: {test: [CMD, test, -s, /data/log], interval: 1s, timeout: 20s}
`
const WEB = (version: number, dir: string): string => `
  web:
    image: ${IMAGE}
    depends_on: {db: {condition: service_healthy}}
    command: [sh, -c, "cd /tmp; cat /files/name > index.html; env >> index.html; exec httpd -f -p 80"]
    environment: [VERSION=${version}]
    env_file: more.env
    ports: ["8080:80"]
    volumes: ["${dir}:/files:ro"]
    working_dir: /tmp
    healthcheck: {test: "head -n 1 /tmp/index.html", interval: 1s, timeout: 20s}
    deploy: {replicas: 2, resources: {limits: {memory: 64M}}}
`
const VOLUMES = `
volumes:
  pg: {driver_opts: {size: 16m}}
`

interface Task {
  readonly id: string
  readonly ports: readonly number[]
}

t.test('deploys, updates and rolls back a web shop', { skip: why ?? false }, async t => {
  const cluster = new RealCluster()
  const daemon = new DockerDaemon(join(cluster.dir, 'docker'), { hasNetworks: true })
  const shop = join(cluster.dir, 'shop')
  mkdirSync(join(shop, 'files'), { recursive: true })
  let cleanUp = async (): Promise<void> => {}
  const write = (name: string, text: string): void => writeFileSync(join(shop, name), text)
  try {
    const whyNot = await daemon.start()
    if (whyNot !== undefined) {
      t.pass('Docker does not run here', { skip: whyNot })
      return
    }
    const [port = 0, marathon = 0] = await freePorts(2)
    await cluster.startMaster()
    const startAgent = (...more: readonly string[]) =>
      cluster.restartAgent(
        'agent',
        port,
        '--containerizers=docker,mesos',
        `--docker=${daemon.command}`,
        `--docker_socket=${daemon.socket}`,
        '--docker_remove_delay=0secs',
        ...more,
      )
    const agent = await startAgent()
    // Services outlive their agent, so the next one has to end them.
    cleanUp = async () => {
      agent.kill('SIGTERM')
      await agent.exited
      await (await startAgent('--recover=cleanup')).exited
    }
    await agent.says(/registered with the master/)
    mkdirSync(join(cluster.dir, 'marathon'))
    cluster.command('mesos-marathon', [
      `--master=${cluster.address}`,
      '--ip=127.0.0.1',
      `--port=${marathon}`,
      `--work_dir=${join(cluster.dir, 'marathon')}`,
      '--mesos_role=shop',
    ])
    const url = `http://127.0.0.1:${marathon}`
    const isThere = () =>
      fetch(`${url}/ping`).then(
        ({ ok }) => ok,
        () => false,
      )
    await until(isThere, 'the scheduler answers')

    const mesos = async (...args: readonly string[]) => {
      const command = cluster.command('mesos', [...args, `--marathon=127.0.0.1:${marathon}`])
      await command.exited
      return { code: command.exit?.code, output: command.output }
    }
    const deploy = (...more: readonly string[]) =>
      mesos('deploy', join(shop, 'compose.yaml'), '--yes', ...more)
    const tasksOf = async (name: string): Promise<readonly Task[]> => {
      const answer = await fetch(`${url}/v2/apps/shop/${name}/tasks`)
      return ((await answer.json()) as { tasks?: Task[] }).tasks ?? []
    }
    const pagesOf = async (name: string): Promise<string[]> =>
      (await tasksOf(name)).flatMap(({ ports }) => {
        const page = daemon.get(`http://127.0.0.1:${ports[0]}/`)
        return page === '' ? [] : [page]
      })

    write('files/name', 'the shop\n')
    write('more.env', '\ufeffCOLOUR="dark red"\r\nVERSION=0\r\n')
    write('.env', 'WHOM=world\n')
    write('compose.yaml', `services:${DB}${WEB(1, join(shop, 'files'))}${VOLUMES}`)
    const plan = await deploy('--dry-run')
    t.match(plan, { code: 0, output: /\+ \/shop\/db: start 1 instance of busybox:test/ })
    t.same(daemon.names('--all'), [], 'a plan starts nothing')
    const first = await deploy()
    t.equal(first.code, 0, first.output)
    t.ok(first.output.indexOf('/shop/db') < first.output.indexOf('/shop/web'), first.output)
    const pages = await pagesOf('web')
    t.equal(pages.length, 2)
    for (const page of pages) t.match(page, /^the shop\n[^]*^VERSION=1$/m)
    t.match(pages[0], /^COLOUR=dark red$/m)
    t.match(await deploy(), { code: 0, output: /is up to date with .*compose\.yaml/ })

    // An instance that ends is replaced, and finds its data.
    const [db] = await tasksOf('db')
    const [container = ''] = daemon
      .names()
      .filter(name => daemon.docker('inspect', name).stdout.includes('GREETING='))
    daemon.docker('kill', container)
    const isBack = async () => {
      const [now] = await tasksOf('db')
      if (!now || now.id === db!.id) return false
      return daemon.get(`http://127.0.0.1:${now.ports[0]}/log`) === 'hello world\nhello world\n'
    }
    await until(isBack, 'the database is back with its data', 60_000)

    write('compose.yaml', `services:${DB}${WEB(2, join(shop, 'files'))}${VOLUMES}`)
    let [isChanging, answers, gaps] = [true, 0, 0]
    const change = deploy().finally(() => (isChanging = false))
    while (isChanging) {
      const found = await pagesOf('web')
      if (found.length > 0) answers++
      else gaps++
      await new Promise(done => setTimeout(done, 100))
    }
    const second = await change
    t.match(second, {
      code: 0,
      output: /~ \/shop\/web: replace all instances, starting new ones first/,
    })
    t.ok(answers > 0)
    t.equal(gaps, 0, 'somebody has always answered')
    for (const page of await pagesOf('web')) t.match(page, /^VERSION=2$/m)

    const back = await mesos('rollback', 'shop', '--yes')
    t.equal(back.code, 0, back.output)
    for (const page of await pagesOf('web')) t.match(page, /^VERSION=1$/m)

    write('compose.yaml', `services:${DB}${VOLUMES}`)
    t.match(await deploy(), { code: 0, output: /- \/shop\/web: remove, stopping 2 instances/ })
    t.equal((await tasksOf('db')).length, 1)
    await until(() => daemon.names().length === 1, 'only the database runs', 60_000)
  } finally {
    await cleanUp()
    await daemon.stop()
    t.strictSame(await cluster.stop(), [], 'no process is left')
  }
})
