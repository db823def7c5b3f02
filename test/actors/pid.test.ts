import t from 'tap'
import { addressOf, idOf, parseAddress, parsePid, pid } from '../../src/actors/pid.ts'

t.test('parsePid accepts an id of at most 512 characters with a valid address', t => {
  const id = 'x'.repeat(512)
  t.equal(parsePid(`${id}@10.0.0.1:5050`), `${id}@10.0.0.1:5050`)
  for (const text of [`${id}x@10.0.0.1:5050`, '@10.0.0.1:5050', 'x', 'x@10.0.0.1', 'x@a:65536']) {
    t.equal(parsePid(text), undefined, text)
  }
  t.end()
})

t.test('a pid is split at its first @', t => {
  for (const [id, address] of [
    ['master', '10.0.0.1:5050'],
    ['slave(1)', 'nat-1:0'],
  ] as const) {
    const whole = pid(id, address)
    t.strictSame([whole, idOf(whole), addressOf(whole)], [`${id}@${address}`, id, address])
  }
  const odd = pid('a', 'b@c:1')
  t.strictSame([idOf(odd), addressOf(odd)], ['a', 'b@c:1'])
  t.end()
})

t.test('an address is a host and a port', t => {
  const host = 'h'.repeat(255)
  for (const [text, parsed] of [
    ['10.0.0.1:5050', { host: '10.0.0.1', port: 5050 }],
    ['nat-1:0', { host: 'nat-1', port: 0 }],
    ['h:65535', { host: 'h', port: 65_535 }],
    [`${host}:1`, { host, port: 1 }],
    ['h:65536', undefined],
    [`${host}h:1`, undefined],
    ['h:', undefined],
    ['h', undefined],
    [':1', undefined],
    ['h:000001', undefined],
    ['h:1x', undefined],
    ['xh:1/', undefined],
    ['h/x:1', undefined],
    ['h h:1', undefined],
    ['::1:1', undefined],
  ] as const) {
    t.strictSame(parseAddress(text), parsed, text.slice(0, 20))
  }
  t.end()
})
