// Vanished clients are detected through the kernel's table of TCP connections.

import { mock } from 'node:test'
import t from 'tap'
import { LostClients } from '../../../src/actors/system/lost-clients.ts'

const HEAD =
  '  sl  local_address rem_address   st tx_queue:rx_queue tr:tm->when retrnsmt   uid  timeout'
/** 1.2.2.1 is the same in both byte orders. */
const line = (port: number, resent: string, probes: string): string =>
  `   0: 01020201:13BA 01020201:${port.toString(16).toUpperCase().padStart(4, '0')} 01 00000000:00000000 01:00000014 ${resent}     0        ${probes} 4711 1 0000000000000000 20 4 0 10 -1`

function watched(t: { teardown: (run: () => void) => void }) {
  mock.timers.enable({ apis: ['setTimeout'] })
  t.teardown(() => mock.timers.reset())
  let reads = 0
  let table: string | Error = HEAD
  const clients = new LostClients(async () => {
    reads++
    if (typeof table !== 'string') throw table
    return table
  })
  const destroyed: number[] = []
  const watch = (remotePort: number, prefix = '') =>
    clients.watch({
      localAddress: `${prefix}1.2.2.1`,
      localPort: 5050,
      remoteAddress: `${prefix}1.2.2.1`,
      remotePort,
      destroy: () => void destroyed.push(remotePort),
    } as never)
  /** The next check, at which the table has these lines. */
  const check = async (...lines: readonly string[]) => {
    table = [HEAD, ...lines, ''].join('\n')
    mock.timers.tick(15_000)
    await new Promise(resolve => setImmediate(resolve))
    return destroyed.splice(0)
  }
  const fails = async () => {
    const checked = check()
    table = new Error('no such file')
    return checked
  }
  return { watch, check, fails, reads: () => reads }
}

t.test('a client that is silent at four checks in a row is lost', async t => {
  const { watch, check } = watched(t)
  for (const port of [1, 2, 3, 4]) watch(port, port === 2 ? '::ffff:' : '')
  // The count of bytes sent again is hexadecimal, that of probes decimal. A sum of four is not enough.
  const lines = [line(1, '00000005', '0'), line(2, '0000000A', '0'), line(3, '00000003', '1')]
  for (const _ of [1, 2, 3]) t.strictSame(await check(...lines, line(4, '00000000', '10')), [])
  t.strictSame(await check(...lines, line(4, '00000002', '3')), [1, 2, 4])
})

t.test('a client that has answered in between is not lost', async t => {
  const { watch, check, fails } = watched(t)
  watch(1)
  const silent = line(1, '00000009', '0')
  for (const _ of [1, 2, 3]) await check(silent)
  t.strictSame(await check(line(1, '00000000', '0')), [])
  for (const _ of [1, 2, 3]) t.strictSame(await check(silent), [])
  t.strictSame(await fails(), [], 'nor where no such table can be read')
  for (const _ of [1, 2, 3]) t.strictSame(await check(silent), [])
  t.strictSame(await check(silent, line(2, '00000009', '0')), [1])
})

t.test('the table is read only while there are clients to watch', async t => {
  const { watch, check, reads } = watched(t)
  await check()
  t.equal(reads(), 0)
  const [leave, other] = [watch(1), watch(2)]
  await check()
  t.equal(reads(), 1, 'one look for all')
  leave()
  other()
  for (const _ of [1, 2, 3]) await check(line(1, '00000009', '0'))
  t.equal(reads(), 2, 'the look that was due')
  watch(3)
  await check()
  t.equal(reads(), 3)
})
