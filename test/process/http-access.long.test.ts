// A real cluster as programs of others see it: with a name and a password, by Python's standard library, and by a client library for
// Mesos from the npm registry.

import { spawn } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { request } from 'node:http'
import { hostname } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { realCluster } from './real-cluster.ts'

/** Runs a program, and resolves with its exit status and all that it said. */
async function run(program: string, args: readonly string[], env = {}) {
  const child = spawn(program, args, { env: { ...process.env, ...env }, timeout: 60_000 })
  let output = ''
  for (const stream of [child.stdout, child.stderr]) {
    stream.on('data', chunk => (output += String(chunk)))
  }
  const code = await new Promise(done => child.once('error', done).once('close', done))
  return { code, output }
}

/** `mesos-framework` prints its log, so it gets a process of its own. */
const PUBLIC_CLIENT = `
const { Scheduler, Mesos } = require('mesos-framework')
const [masterUrl, port, path] = process.argv.slice(1)
const { CommandInfo } = Mesos.getMesos()
const scheduler = new Scheduler({
  masterUrl,
  port,
  logging: { path, fileName: 'client.log' },
  tasks: {
    hello: {
      instances: 3,
      commandInfo: new CommandInfo(null, null, true, 'echo hello', null, null),
      resources: { cpus: 0.1, mem: 32, ports: 1, disk: 0 },
    },
  },
})
let left = 3
scheduler.on('error', ({ message }) => left > 0 && (console.log(message), process.exit(1)))
scheduler.on('ready', () => scheduler.subscribe())
scheduler.on('update', ({ status }) => {
  console.log(status.task_id.value, status.state)
  if (status.state === 'TASK_FINISHED' && --left === 0) scheduler.teardown()
})
scheduler.on('sent_teardown', () => process.exit(0))
`

t.test('third-party frameworks run tasks over HTTP', async t => {
  const real = realCluster(t)
  await real.startMaster()
  await real.startAgent()
  const python = await run('python3', ['examples/python/framework.py', real.address], {
    TOTAL_TASKS: 3,
  })
  t.equal(python.code, 0, python.output)
  t.equal(python.output.match(/TASK_FINISHED/g)?.length, 3)
  const library = await run('node', ['-e', PUBLIC_CLIENT, ...real.address.split(':'), real.dir])
  t.equal(library.code, 0, library.output)
  t.equal(library.output.match(/^mesos-framework\S* TASK_FINISHED$/gm)?.length, 3)
  const { completed_frameworks: ended } = await real.state()
  t.equal(ended.length, 2, 'both said that they are done')
})

t.test('a closed cluster serves authenticated clients and its own commands', async t => {
  const real = realCluster(t)
  const file = join(real.dir, 'credentials')
  // As Notepad saves it.
  const credentials = '{"credentials":[\r\n{"principal":"ops","secret":"sesame"}\r\n]}'
  writeFileSync(file, `\ufeff${credentials}`, { encoding: 'utf16le', mode: 0o644 })
  const closed = ['--authenticate_http_readonly', '--authenticate_http_readwrite']
  await real.startMaster([`--credentials=${file}`, '--authenticate_http_frameworks', ...closed])
  t.match(real.master.output, /'--credentials': the file is accessible to other users/)
  const agent = await real.startAgent(undefined, `--http_credentials=${file}`, ...closed)
  const [, agentAddress] = await agent.says(/listening address=(\S+)/)
  const statusOf = async (address: string, path: string, user = '') => {
    const headers = user === '' ? {} : { authorization: `Basic ${btoa(user)}` }
    const { status, headers: answered } = await fetch(`http://${address}${path}`, { headers })
    return [status, answered.get('www-authenticate')]
  }
  for (const [server, address] of [
    ['master', real.address],
    ['agent', agentAddress!],
  ] as const) {
    const challenge = `Basic realm="mesos-${server}-readonly"`
    t.strictSame(await statusOf(address, '/state'), [401, challenge])
    t.strictSame(await statusOf(address, '/metrics/snapshot', 'ops:wrong'), [401, challenge])
    t.strictSame(await statusOf(address, '/state', 'ops:sesame'), [200, null])
    for (const path of ['/health', '/version']) t.equal((await statusOf(address, path))[0], 200)
  }
  t.equal((await statusOf(real.address, '/'))[0], 401, 'a browser asks before it shows the page')

  const ops = { MESOS_PRINCIPAL: 'ops', MESOS_SECRET: 'sesame' }
  const mesos = async (args: readonly string[], env = {}) => {
    const command = real.command('mesos', args, env)
    await command.exited
    return command
  }
  const master = `--master=${real.address}`
  const stranger = await mesos(['agent', 'list', master])
  t.equal(stranger.exit?.code, 1)
  t.match(stranger.stderr, /requires authentication\.\nPass '--principal' and '--secret'/)
  t.match((await mesos(['agent', 'list', master], ops)).stdout, /-S0 .*True/)
  const task = real.command(
    'mesos-execute',
    [master, '--name=job', '--command=echo hello; sleep 60'],
    ops,
  )
  await task.says(/^hello$/m)
  const inside = await mesos(['task', 'exec', master, 'job', 'echo', 'inside'], ops)
  t.equal(inside.stdout, 'inside\n', inside.stderr)
  task.kill('SIGINT')
  await task.exited
})

t.test('a server that would let nobody in does not start', async t => {
  const real = realCluster(t)
  const master = async (...flags: string[]) => {
    const command = real.command('mesos-master', [`--work_dir=${real.dir}`, '--port=0', ...flags])
    await command.exited
    return command.stderr
  }
  t.match(
    await master('--authenticate_http_readonly'),
    /would reject every request: no credentials are configured\.\nPass a credentials file with '--credentials'/,
  )
  const file = join(real.dir, 'plain')
  writeFileSync(file, 'ops sesame\n')
  const refused = await master(`--credentials=${file}`)
  t.match(refused, /'--credentials': .*plain: the format 'principal secret'/)
  t.notMatch(refused, 'sesame')
})

t.test('a DNS rebinding request changes nothing', async t => {
  const real = realCluster(t)
  await real.startMaster(['--hostname=mesos.test', '--allowed_hosts=proxy.test'])
  const agent = await real.startAgent()
  const [, agentAddress] = await agent.says(/listening address=(\S+)/)
  /** As a browser sends the request of a page that it has from `name`. */
  const kill = (name: string, address = real.address, path = '/kill', isPage = true) =>
    new Promise<string>((done, fail) => {
      const host = `${name}:${address.split(':')[1]}`
      const headers = { host, ...(isPage && { origin: `http://${host}` }) }
      const asked = request(`http://${address}${path}`, { method: 'POST', headers }, answer => {
        let body = ''
        answer.on('data', piece => (body += String(piece)))
        answer.on('end', () => done(`${answer.statusCode} ${body}`))
      })
      asked.on('error', fail).end()
    })
  t.match(await kill('evil.test'), /^403 .*'evil\.test'.*--allowed_hosts=evil\.test/)
  t.match(await kill('evil.test', real.address, '/terminal'), /^403 /)
  for (const name of ['mesos.test', 'proxy.test', 'localhost', '127.0.0.1', hostname()]) {
    t.match(await kill(name), /^400 /, `${name}: the form is empty`)
  }
  t.match(await kill('evil.test', real.address, '/kill', false), /^400 /, 'a script')
  t.match(await kill('evil.test', agentAddress, '/api/v1'), /^403 /)
  t.notMatch(await kill('localhost', agentAddress, '/api/v1'), /^403 /)
})
