// mesos doctor, against a fake cluster.

import { createServer } from 'node:http'
import t, { type Test } from 'tap'
import { VERSION } from '../../../src/base/version.ts'
import { doctorCommand } from '../../../src/cli/operator/doctor.ts'
import { listen } from '../../agent/web-servers.ts'
import { type Responses, fakeMaster, ErrorResponse } from '../fake-master.ts'

const none = { cpus: 0, gpus: 0, mem: 0, disk: 0 }
const amounts = { resources: none, used_resources: none, offered_resources: none }
const version = { git_tag: `mesos-ts-${VERSION}` }
const agentRow = (hostname: string, state: string, more: object = {}) => ({
  id: `id of ${hostname}`,
  hostname,
  state,
  port: 5051,
  tasks: 0,
  attributes: {},
  ...amounts,
  ...more,
})
const overview = {
  version: '',
  id: 'M',
  start_time: 0,
  elected_time: 0,
  frameworks: {},
  tasks: {},
  offers: 0,
  resources: { total: none, used: none, offered: none },
  failed: { count: 0 },
  refused: [],
  disconnected_agents: [],
  disconnected_frameworks: [],
  agents: { active: 1 },
}

/** A leading master with one agent; `answers` may be changed. */
async function cluster(t: Test) {
  const agent: Responses = {
    '/version': version,
    '/flags': { flags: { launcher: 'linux', isolation: 'cgroups/mem' } },
  }
  const answers: Responses = { '/version': version }
  const host = await fakeMaster(t, agent)
  const master = await fakeMaster(t, answers)
  const [hostname, port] = ['host-1', 5051]
  const slave = { hostname, port, pid: `slave(1)@${host.address}`, active: true }
  Object.assign(answers, {
    '/leader': {
      leading: true,
      leader: { id: 'M', pid: `master@${master.address}`, port: 5050 },
    },
    '/list/overview': overview,
    '/list/agents': { total: 1, rows: [agentRow(hostname, 'active')] },
    '/list/frameworks': { total: 0, rows: [] },
    '/slaves': { slaves: [slave] },
    '/maintenance/status': {},
  })
  return { master, answers, agent, slave, host }
}

t.test('a healthy cluster has no findings', async t => {
  const { master } = await cluster(t)
  t.strictSame(await master.outcome(doctorCommand), {
    status: 0,
    out: 'No problems found. Checked 1 master and 1 agent.\n',
    err: '',
  })
  t.equal(
    await master.run(doctorCommand, '--json'),
    '{"well":true,"masters":1,"agents":1,"findings":[]}\n',
  )
})

/** An address where nobody answers. */
async function silent(t: Test): Promise<string> {
  const server = createServer(({ socket }) => void socket.destroy())
  return `127.0.0.1:${await listen(t, server)}`
}

t.test('problems of masters, agents and machines are reported together', async t => {
  const { master, answers, agent, slave } = await cluster(t)
  const [away, other] = [await silent(t), await silent(t)]
  Object.assign(answers, {
    '/leader': { ...(answers['/leader'] as object), masters: [master.address, away] },
    '/slaves': {
      slaves: [
        slave,
        { ...slave, hostname: 'host-2', pid: `slave(1)@${other}` },
        { ...slave, hostname: 'host-3', active: false },
      ],
    },
    '/list/agents': { total: 1, rows: [agentRow('host-4', 'unfit', { unfit: 'no disk' })] },
    '/maintenance/status': { down_machines: [{ hostname: 'host-5' }, { ip: '10.0.0.6' }] },
  })
  agent['/flags'] = { flags: { launcher: 'posix' } }
  const { out, status } = (await master.outcome(doctorCommand)) as { out: string; status: number }
  t.equal(status, 1)
  const lines = out.split('\n').map(line => /^(note: )?([^:]+(:\d+)?): ([^.]+)/.exec(line)?.[0])
  t.strictSame(lines, [
    `${away}: the master does not respond: socket hang up`,
    'host-4:5051: the agent cannot launch tasks: no disk',
    `host-2:5051: the agent is registered, but ${other.replace(/\..*/, '')}`,
    'note: host-5: the machine is down for maintenance, so its agent cannot register',
    'note: 10.0.0.6: the machine is down for maintenance, so its agent cannot register',
    'note: host-1:5051: the agent does not use cgroups, so resource limits are not enforced',
    undefined,
    undefined,
  ])
  t.match(out, /\nChecked 2 masters and 2 agents\.\n$/)
})

t.test('services, volumes and jobs are checked through their schedulers', async t => {
  const { master, answers } = await cluster(t)
  const job = { name: 'dump', state: 'idle', schedule: '', parents: [], disabled: false }
  const workloads: Responses = {
    '/v2/apps': { apps: [{ id: '/web', instances: 1, tasksRunning: 1 }] },
    '/v1/scheduler/jobs/summary': { jobs: [{ ...job, status: 'success' }] },
  }
  const { address } = await fakeMaster(t, workloads)
  const register = (webui_url: string): void => {
    const rows = ['marathon', 'chronos'].map(name => ({
      id: name,
      name,
      state: 'active',
      hostname: '',
      webui_url,
      user: '',
      principal: '',
      roles: [],
      tasks: 0,
      failover_timeout: 60,
      ...amounts,
    }))
    answers['/list/frameworks'] = { total: rows.length, rows }
  }
  const doctor = (...argv: string[]) => master.outcome(doctorCommand, ...argv)
  register(`http://${address}`)
  t.match(await doctor(), { status: 0, out: /^No problems found/ })
  const volume = { id: 'old#1', name: '/old', agentId: 'lost', host: 'host-9', appId: null }
  workloads['/v2/volumes'] = { volumes: [{ ...volume, state: 'destroying' }] }
  t.match(await doctor(), { status: 1, out: /^volume \/old on host-9: .*'old#1' --force\n/ })
  workloads['/v2/volumes'] = { volumes: [{ ...volume, state: 'available' }] }
  t.match(await doctor(), {
    status: 0,
    out: /^note: volume \/old on host-9: .*\nNo problems found/,
  })
  workloads['/v2/apps'] = { apps: [{ id: '/web', instances: 1, status: { state: 'failing' } }] }
  workloads['/v1/scheduler/jobs/summary'] = { jobs: [{ ...job, status: 'failure' }] }
  const both = /^service \/web: it is failing .*\njob dump: its last run failed/
  t.match(await doctor(), { status: 1, out: both })
  register(`http://${await silent(t)}`)
  t.match(await doctor(), { status: 1, out: /its services could not be checked: No response/ })
  register('')
  t.match(await doctor(), { status: 1, out: /its jobs could not be checked: it advertises no/ })
  t.match(await doctor(`--marathon=${address}`, `--chronos=${address}`), { out: both })
  workloads['/v2/apps'] = new ErrorResponse(401)
  t.match(await doctor(`--marathon=${address}`), { status: 1, out: /Pass valid credentials/ })
})

t.test('a master that rejects requests or has no leader is reported', async t => {
  const { master, answers } = await cluster(t)
  const found = async (...argv: readonly string[]) => {
    const ended = await master.outcome(doctorCommand, '--json', ...argv)
    const { findings } = JSON.parse((ended as { out: string }).out)
    return findings.map(({ what, todo }: Record<string, string>) => [what, todo])
  }
  answers['/list/overview'] = new ErrorResponse(401)
  t.match(await found(), [
    ['cannot list agents, frameworks and tasks: 127.0.0.1', /^Pass '--principal' and/],
  ])
  t.match(await found('--principal=ann', '--secret=x'), [
    ['the master rejects these credentials', /^Correct '--principal'/],
  ])
  answers['/list/overview'] = overview
  answers['/replicated-log/health'] = new ErrorResponse(503, '1 of 3 masters vote.\nStart them.\n')
  t.strictSame(await found(), [['1 of 3 masters vote', 'Start them.']])
  answers['/leader'] = { leading: false }
  answers['/replicated-log/health'] = 'ok'
  t.match(await found(), [['no leader is elected', /^Start the missing masters/]])
  answers['/leader'] = {}
  t.match(await found(), [['this process is not a master', /^Correct '--master'/]])
  delete answers['/version']
  t.match(await found(), [[/^another program listens/, /^Check the address/]])
})
