// The records of containers in the runtime directory: to which agent they belong, and how a program ended.

import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import t, { type Test } from 'tap'
import { isWatched } from '../../../../src/agent/containers/guard/agent-guard.ts'
import {
  removeSurvival,
  isRecordedFor,
  mayHaveMarked,
  readExit,
  readPid,
  recordCgroups,
  recordedContainers,
  recordMarking,
  recordSurvival,
  recordToken,
  survivalToken,
  readRecord,
} from '../../../../src/agent/containers/guard/container-records.ts'
import { parseExit } from '../../../../src/agent/containers/guard/recorded-exit.ts'
import { isToken, newToken } from '../../../../src/agent/containers/guard/runtime-token.ts'
import { readStat } from '../../../../src/agent/machine/processes/process-table.ts'
import { endedBySignal, exitedWith } from '../../../../src/agent/machine/processes/wait-status.ts'

const [MINE, OTHER] = ['a'.repeat(24), 'b'.repeat(24)] as const

function place(t: Test) {
  const runtime = t.testdir({ containers: { one: {}, two: {} } })
  for (const token of [MINE, OTHER]) recordToken(runtime, token)
  const put = (name: string, text: string) =>
    writeFileSync(`${runtime}/containers/one/${name}`, text)
  return { runtime, put }
}

t.test('a token is 24 random hexadecimal digits', async t => {
  const [one, two] = [newToken(), newToken()]
  t.ok(isToken(one) && isToken(two) && one !== two)
  for (const text of ['', 'a'.repeat(23), 'a'.repeat(25), 'A'.repeat(24), `${'a'.repeat(24)}\n`]) {
    t.notOk(isToken(text), text)
  }
})

t.test("records name a container's agent, and whether it survives that agent", async t => {
  const { runtime } = place(t)
  t.strictSame(recordedContainers(runtime).toSorted(), ['one', 'two'])
  t.strictSame(readdirSync(`${runtime}/tokens`).toSorted(), [MINE, OTHER])
  recordSurvival(runtime, 'one', MINE)
  recordCgroups(runtime, 'two', MINE, ['/g/1', '/g/2'])
  t.equal(readFileSync(`${runtime}/containers/two/cgroups`, 'utf8'), `${MINE}\n/g/1\n/g/2\n`)
  t.strictSame([survivalToken(runtime, 'one'), survivalToken(runtime, 'two')], [MINE, undefined])
  const of = (token: string) => ['one', 'two', 'none'].map(id => isRecordedFor(runtime, id, token))
  t.strictSame(of(MINE), [true, true, false])
  t.strictSame(of(OTHER), [false, false, false])
  removeSurvival(runtime, 'one')
  removeSurvival(runtime, 'one')
  t.equal(survivalToken(runtime, 'one'), undefined)
  t.equal(readRecord(`${runtime}/tokens/${MINE}`), `${MINE}\n`, 'the next container may survive')
  recordMarking(runtime, MINE)
  t.strictSame([mayHaveMarked(runtime, MINE), mayHaveMarked(runtime, OTHER)], [true, false])
})

t.test('the pid record has the pid, start time and token', async t => {
  const { runtime, put } = place(t)
  t.equal(readPid(runtime, 'one'), undefined)
  put('pid', `12\n345 ${MINE}\n`)
  t.strictSame(readPid(runtime, 'one'), { pid: 12, start: '345', token: MINE })
  for (const text of [
    '',
    '12\n',
    `12\n345 ${MINE}`,
    `x\n345 ${MINE}\n`,
    `12\n345 ${MINE}\nmore\n`,
  ]) {
    put('pid', text)
    t.equal(readPid(runtime, 'one'), undefined, JSON.stringify(text))
  }
})

t.test('the status record gives the exit status', async t => {
  const exited = (code: number) => ({ waitStatus: exitedWith(code) })
  const killed = (signal: number) => ({ waitStatus: endedBySignal(signal) })
  const cases: [string, object | undefined][] = [
    ['', undefined],
    ['13', undefined],
    ['Killed\n', undefined],
    ['1234\n', undefined],
    ['0\n', exited(0)],
    ['128\n', exited(128)],
    ['word\n128\n', exited(128)],
    ['129\n', exited(129)],
    ['Hangup\n129\n', killed(1)],
    ['two\nlines\n137\n', killed(9)],
    ['Real-time signal 30\n192\n', killed(64)],
    ['word\n193\n', exited(193)],
    ['130\n', killed(2)],
    ['141\n', killed(13)],
    ['125\n', exited(125)],
    ['word\n125\n', exited(125)],
    ['sh: no\nnot started: no room\n125\n', { whyNeverRan: 'no room' }],
    ['not started: no room\nmore\n125\n', { whyNeverRan: 'no room' }],
    ['not started: no room\n1\n', exited(1)],
  ]
  for (const [text, end] of cases) t.strictSame(parseExit(text), end, JSON.stringify(text))
  const { runtime, put } = place(t)
  t.equal(readExit(runtime, 'one'), undefined)
  put('status', '7\n')
  t.strictSame(readExit(runtime, 'one'), exited(7))
  put('status', '')
  t.strictSame(readExit(runtime, 'one'), killed(9), 'the shell that waited for it was killed')
  t.equal(readRecord(`${runtime}/containers/one`), undefined, 'a directory has no text')
})

t.test('a live agent or guard is detected', async t => {
  const runtime = t.testdir({})
  t.notOk(isWatched(runtime, MINE))
  for (const name of ['guards', 'leases']) mkdirSync(`${runtime}/${name}`)
  const { start } = readStat(process.pid)!
  const alive = `${process.pid} ${start}`
  const cases: [string, string, boolean][] = [
    [`guards/${MINE}`, `${alive}\n`, true],
    [`guards/${MINE}`, `${process.pid} 1\n`, false],
    [`leases/${MINE}.01`, `${alive}\n/g\n`, true],
    [`leases/${MINE}.01`, `${process.pid} \n`, false],
    [`leases/${MINE}.01`, `${process.pid}\n`, false],
    [`leases/${MINE}.01`, '', false],
    [`leases/${OTHER}.01`, `${alive}\n`, false],
  ]
  for (const [path, text, is] of cases) {
    writeFileSync(`${runtime}/${path}`, text)
    t.equal(isWatched(runtime, MINE), is, `${path} ${text}`)
  }
})
