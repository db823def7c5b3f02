import t from 'tap'
import { masterAddress, masterAddresses, masterProblem } from '../../src/messages/master-address.ts'

t.test('several masters are named once each, with or without their port', async t => {
  t.same(masterAddresses('a'), ['a:5050'])
  t.same(masterAddresses('a, b:5051'), ['a:5050', 'b:5051'])
  for (const wrong of ['', 'a,', ',a', 'a,a:5050', 'a,b:0', 'a,b,a']) {
    t.equal(masterAddresses(wrong), undefined, wrong)
  }
  t.match(masterProblem('a,a'), /^'a,a' is not a list of distinct master addresses \(host:port\)$/)
  t.match(masterProblem('a:0'), /^'a:0' is not a master address \(host:port\)$/)
})

t.test('a master is named by its host, and by its port if that is another one', t => {
  for (const [text, address] of [
    ['10.0.0.1', '10.0.0.1:5050'],
    ['m.example:1', 'm.example:1'],
    ['m:05051', 'm:05051'],
    ['m:0', undefined],
    ['m:65536', undefined],
    ['m:x', undefined],
    ['m:1:2', undefined],
    ['', undefined],
    ['http://m', undefined],
  ] as const) {
    t.equal(masterAddress(text), address, text)
  }
  t.end()
})
