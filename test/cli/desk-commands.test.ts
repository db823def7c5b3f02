// mesos top live, mesos ls of a slow agent, and mesos scp with a program that only says what it was told.

import { chmodSync, readFileSync, writeFileSync } from 'node:fs'
import { setTimeout } from 'node:timers/promises'
import t from 'tap'
import { lsCommand } from '../../src/cli/task/files/ls.ts'
import { scpCommand } from '../../src/cli/operator/scp.ts'
import { topCommand } from '../../src/cli/task/usage/top.ts'
import { type Answers, answeringMaster, Refused } from './answering-master.ts'
import { forgetSignals, replace, terminal, withoutPauses } from './here.ts'

t.test('top goes on in a terminal, also while the master is away', async t => {
  const resources = { cpus: 1, mem: 64, disk: 0, gpus: 0 }
  const row = {
    id: 'web',
    name: 'web',
    framework_id: 'F',
    framework: 'f',
    slave_id: 'S',
    role: '*',
    hostname: 'host',
    user: 'u',
    state: 'TASK_RUNNING',
    message: '',
    resources,
  }
  const looks = [{ total: 1, rows: [row] }, new Refused(503, 'soon'), { total: 0, rows: [] }]
  const master = await answeringMaster(t, {
    '/master/health': 'ok',
    '/list/tasks': () => looks.shift(),
    '/usage': { tasks: [], silent: [] },
  })
  terminal(t)
  forgetSignals(t)
  replace(t, process, 'env', { TERM: 'xterm' })
  withoutPauses(t)
  const out = String(await master.run(topCommand, '--rounds=3'))
  const screens = out.split('\u001B[H').map(text => text.replaceAll(/\u001B\[K|\u001B\[J/g, ''))
  t.equal(screens.length, 4)
  t.equal(screens[0], '\u001B[?1049h\u001B[?25l')
  t.match(
    screens[1],
    /1 task uses 0\.0 CPUs and 0 B\n\nCPU[^\n]+\n- +1 +- +64\.0 MB +- +web +f +host$/,
  )
  t.equal(screens[2], `${master.address} returned HTTP 503: soon Retrying.`.slice(0, 71))
  t.match(screens[3], /0 tasks use 0\.0 CPUs[^]*\u001B\[\?25h\u001B\[\?1049l$/)
  const first = await answeringMaster(t, { '/list/tasks': new Refused(503, 'soon') })
  await t.rejects(first.run(topCommand, '--rounds=1'), { message: /returned HTTP 503/ })
})

t.test('an agent that is slow to answer is named', async t => {
  const task = {
    id: 'web',
    name: 'web',
    framework_id: 'F',
    executor_id: '',
    slave_id: 'S1',
    state: 'TASK_RUNNING',
    statuses: [],
  }
  // The command loses patience at once, as its pauses are left out.
  const files = () => setTimeout(100, [])
  const master = await answeringMaster(t, { '/tasks': { tasks: [task] }, '/files/browse': files })
  withoutPauses(t)
  t.strictSame(await master.outcome(lsCommand, 'web'), {
    status: 0,
    out: '',
    err: 'mesos ls: agent S1 has not responded yet\n',
  })
})

t.test('files are copied to each host once, and who could not be reached is counted', async t => {
  const dir = t.testdir()
  const [program, calls] = [`${dir}/scp`, `${dir}/calls`]
  writeFileSync(
    program,
    `#!/bin/sh
echo "$@" >> ${calls}
case "$4" in bad:*) echo lost; echo 'no route' >&2; exit 1;; odd:*) exit 7;; esac
`,
  )
  chmodSync(program, 0o755)
  replace(t, process, 'env', { PATH: dir })
  const slave = (hostname: string, n: number) => ({
    id: `S${n}`,
    hostname,
    pid: `slave(1)@h:${n}`,
    active: true,
  })
  const answers: Answers = { '/slaves': { slaves: ['one', 'one', 'two'].map(slave) } }
  const master = await answeringMaster(t, answers)
  const copy = () => master.outcome(scpCommand, '--at_once=1', 'a', '/to')
  t.strictSame(await copy(), {
    status: 0,
    err: '',
    out: 'one: uploaded\ntwo: uploaded\n----- 2 uploaded, 0 failed of total 2 agents\n',
  })
  t.equal(readFileSync(calls, 'utf8'), '-Bpr -- a one:/to\n-Bpr -- a two:/to\n')
  answers['/slaves'] = { slaves: ['bad', 'odd', 'two'].map(slave) }
  t.strictSame(await copy(), {
    status: 1,
    err: '',
    out: `bad: failed: no route
odd: failed: scp exited with 7
two: uploaded
----- 1 uploaded, 2 failed of total 3 agents
`,
  })
  replace(t, process, 'env', { PATH: `${dir}/none` })
  t.match(await copy(), { status: 1, out: /^bad: failed: spawn scp ENOENT\n/ })
  answers['/slaves'] = { slaves: [] }
  await t.rejects(copy(), { message: 'The cluster has no agents.' })
  t.strictSame(await master.outcome(scpCommand, 'a'), [
    'Specify at least one file and a target directory.',
  ])
})
