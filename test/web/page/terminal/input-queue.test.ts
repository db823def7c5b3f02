// Terminal input reaches the master in order, one request at a time.

import t from 'tap'
import { type Metadata, InputQueue } from '../../../../src/web/page/terminal/input-queue.ts'
import { settle } from '../fake-env.ts'

function start() {
  const sent: [string, Metadata][] = []
  const errors: string[] = []
  const answers: ((why?: string) => void)[] = []
  const input = new InputQueue(
    (text, metadata) => {
      sent.push([text, metadata])
      return new Promise(resolve => answers.push(resolve))
    },
    why => errors.push(why),
  )
  const answer = async (why?: string) => {
    answers.shift()!(why)
    await settle()
  }
  return { input, sent, errors, answer }
}

t.test('input during a request is batched into the next one, with the latest metadata', async t => {
  const { input, sent, answer } = start()
  input.type('l')
  input.type('s')
  input.report({ rows: 24, columns: 80 })
  input.type('\r')
  input.report({ rows: 30 })
  t.strictSame(sent, [['l', {}]])
  await answer()
  t.strictSame(sent.slice(1), [['s\r', { rows: 30, columns: 80 }]])
  await answer()
  t.equal(sent.length, 2, 'nothing is left')
  input.report({ shown: 5 })
  t.strictSame(sent.slice(2), [['', { shown: 5 }]])
})

t.test('a failure drops the queued input, but not later input', async t => {
  const { input, sent, errors, answer } = start()
  input.type('rm -r ')
  input.type('old/*')
  await answer('The master is not responding.')
  t.strictSame(errors, ['The master is not responding.'])
  t.equal(sent.length, 1)
  input.type('ls')
  t.strictSame(sent.at(-1), ['ls', {}])
})

t.test('a long paste is sent in chunks, and an oversized one is rejected', async t => {
  const { input, sent, errors, answer } = start()
  const part = 16 * 1024
  input.type(`${'x'.repeat(part - 1)}😀${'y'.repeat(part)}`)
  for (let i = 0; i < 3; i++) await answer()
  t.strictSame(
    sent.map(([text]) => text.length),
    [part - 1, part, 2],
  )
  t.ok(sent[1]![0].startsWith('😀y'))
  input.type('z'.repeat(part))
  t.equal(sent.at(-1)![0].length, part, 'just one part')
  await answer()
  t.equal(sent.length, 4)

  input.type('a'.repeat(4 * 2 ** 20 + 1))
  t.match(errors, [/too long/])
  t.equal(sent.length, 4)
  input.type('a'.repeat(4 * 2 ** 20))
  t.equal(sent.length, 5)
  t.equal(errors.length, 1)
})

t.test('a chunk never splits a surrogate pair', async t => {
  const part = 16 * 1024
  const firstPart = (before: number, character: string) => {
    const { input, sent } = start()
    input.type(`${'x'.repeat(before)}${character}y`)
    return sent[0]![0].length
  }
  t.equal(firstPart(part - 1, '\u{10000}'), part - 1)
  t.equal(firstPart(part - 2, '\u{10000}'), part)
  t.equal(firstPart(part - 1, 'é'), part)
})
