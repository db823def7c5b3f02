// Text that is typed into a terminal reaches the master in order, one request at a time.

import t from 'tap'
import { type Facts, Typing } from '../../../../src/web/page/terminal/typing.ts'
import { settle } from '../virtual-world.ts'

function start() {
  const sent: [string, Facts][] = []
  const said: string[] = []
  const answers: ((why?: string) => void)[] = []
  const typing = new Typing(
    (text, facts) => {
      sent.push([text, facts])
      return new Promise(resolve => answers.push(resolve))
    },
    why => said.push(why),
  )
  const answer = async (why?: string) => {
    answers.shift()!(why)
    await settle()
  }
  return { typing, sent, said, answer }
}

t.test(
  'all that is typed during a request goes with the next one, with the latest facts',
  async t => {
    const { typing, sent, answer } = start()
    typing.type('l')
    typing.type('s')
    typing.tell({ rows: 24, columns: 80 })
    typing.type('\r')
    typing.tell({ rows: 30 })
    t.strictSame(sent, [['l', {}]])
    await answer()
    t.strictSame(sent.slice(1), [['s\r', { rows: 30, columns: 80 }]])
    await answer()
    t.equal(sent.length, 2, 'nothing is left')
    typing.tell({ shown: 5 })
    t.strictSame(sent.slice(2), [['', { shown: 5 }]])
  },
)

t.test('after a failure the rest is not sent, and the next is', async t => {
  const { typing, sent, said, answer } = start()
  typing.type('rm -r ')
  typing.type('old/*')
  await answer('The master is not responding.')
  t.strictSame(said, ['The master is not responding.'])
  t.equal(sent.length, 1)
  typing.type('ls')
  t.strictSame(sent.at(-1), ['ls', {}])
})

t.test(
  'a long paste goes in parts, none of which cuts a character; too long a one is refused',
  async t => {
    const { typing, sent, said, answer } = start()
    const part = 16 * 1024
    typing.type(`${'x'.repeat(part - 1)}😀${'y'.repeat(part)}`)
    for (let i = 0; i < 3; i++) await answer()
    t.strictSame(
      sent.map(([text]) => text.length),
      [part - 1, part, 2],
    )
    t.ok(sent[1]![0].startsWith('😀y'))
    typing.type('z'.repeat(part))
    t.equal(sent.at(-1)![0].length, part, 'just one part')
    await answer()
    t.equal(sent.length, 4)

    typing.type('a'.repeat(4 * 2 ** 20 + 1))
    t.match(said, [/too long/])
    t.equal(sent.length, 4)
    typing.type('a'.repeat(4 * 2 ** 20))
    t.equal(sent.length, 5)
    t.equal(said.length, 1)
  },
)

t.test('a part ends before the first half of a character, and after the second', async t => {
  const part = 16 * 1024
  const firstPart = (before: number, character: string) => {
    const { typing, sent } = start()
    typing.type(`${'x'.repeat(before)}${character}y`)
    return sent[0]![0].length
  }
  t.equal(firstPart(part - 1, '\u{10000}'), part - 1)
  t.equal(firstPart(part - 2, '\u{10000}'), part)
  t.equal(firstPart(part - 1, 'é'), part)
})
