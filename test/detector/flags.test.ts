// The flags that say where the masters are, and the places that they name.

import t from 'tap'
import { defineFlags, parseFlags } from '../../src/base/flags.ts'
import { masterFlag, zkFlags } from '../../src/detector/flags.ts'
import { locateMasters, parseMasters } from '../../src/detector/location.ts'
import { leaderPid, masterInfoIn } from '../../src/detector/master-node.ts'
import type { OpenSession } from '../../src/zookeeper/session.ts'

const flags = defineFlags({
  master: masterFlag({ group: 'Cluster' }),
  ...zkFlags({ help: 'Elects the leader.', group: 'State' }),
})

function parse(...argv: string[]) {
  const parsed = parseFlags(flags, { argv, env: {}, readFile: () => '' })
  return parsed.ok ? parsed.values : parsed.errors.join()
}

t.test('a master has to be named, and ZooKeeper may be', async t => {
  t.match(parse('--master=h', '--zk=zk://z/a'), { master: 'h', zk_session_timeout: 10_000 })
  t.match(parse(), /'--master' is required/)
  t.match(parse('--master=h:x'), /--master/)
  t.match(parse('--master=h', '--zk=zk://z'), /it needs the path of a node/)
  t.match(parse('--master=h', '--zk_session_timeout=999ms'), /zk_session_timeout/)
  t.strictSame([flags.master.group, flags.zk.group], ['Cluster', 'State'])
  t.match(
    t.throws(() => parseMasters('h:x')),
    { hint: /^Use host:port/ },
  )
})

t.test('the client of ZooKeeper is loaded only for masters that need it', async t => {
  const open = (() => {}) as unknown as OpenSession
  const never = () => Promise.reject(new Error('loaded'))
  t.strictSame(await locateMasters('h,g:1', never), ['h:5050', 'g:1'])
  t.strictSame(await locateMasters('zk://z/a', () => Promise.resolve(open)), {
    ...{ url: { servers: ['z:2181'], path: '/a' }, sessionTimeoutMs: 10_000, open },
  })
})

t.test('only a node with the label of masters describes one', async t => {
  const info = { id: 'a', ip: 0, port: 1 }
  const node = { name: '', sequence: 0, isOwn: false, data: Buffer.from(JSON.stringify(info)) }
  t.strictSame(masterInfoIn({ ...node, label: 'json.info' }), info)
  t.equal(masterInfoIn({ ...node, label: 'info' }), undefined)
  t.equal(masterInfoIn({ ...node, label: 'json.info', data: undefined }), undefined)
  t.equal(leaderPid({ ...info, address: { port: 1 } }), undefined)
})
