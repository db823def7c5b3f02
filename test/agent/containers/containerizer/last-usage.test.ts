import t from 'tap'
import type { ContainerStatistics } from '../../../../src/agent/containers/spec/usage.ts'
import { LastUsage } from '../../../../src/agent/containers/containerizer/last-usage.ts'

t.test('an idle container is not measured each time', async t => {
  let nowMs = 0
  let activity: string | undefined = '1'
  let measured = 0
  let more: ContainerStatistics = {}
  const last = new LastUsage(
    { now: () => nowMs },
    async () => activity ?? Promise.reject(new Error()),
  )
  const ask = async () => {
    await last.refresh('a', async () => ({ processes: ++measured, ...more }))
    return last.get('a')?.processes
  }
  const twice = async () => [await ask(), await ask()]
  t.strictSame(await twice(), [1, 1])
  activity = '2'
  t.strictSame(await twice(), [2, 2], 'it has used CPU time')
  nowMs += 20_000
  t.strictSame(await twice(), [3, 3], 'the kernel may have reclaimed memory')
  last.expire('a')
  t.equal(await ask(), 4, 'it has new limits')
  more = { net_rx_bytes: 1 }
  last.drop('a')
  t.equal(last.get('a'), undefined)
  t.strictSame(await twice(), [5, 6], 'packets arrive without CPU time')
  more = {}
  activity = undefined
  t.strictSame(await twice(), [7, 8], 'its CPU time is unknown')
})

t.test('idle containers are measured again at different times, within twenty seconds', async t => {
  let nowMs = 0
  const last = new LastUsage({ now: () => nowMs }, async () => 'idle')
  const again = new Map<string, number>()
  const ids = Array.from({ length: 17 }, (_, at) => String(at))
  for (const id of ids) await last.refresh(id, async () => ({}))
  for (; nowMs < 20_000; nowMs += 125) {
    for (const id of ids) {
      if (!again.has(id)) await last.refresh(id, async () => (again.set(id, nowMs), {}))
    }
  }
  t.equal(again.size, ids.length)
  t.strictSame(
    ['0', '1', '15', '16'].map(id => again.get(id)),
    [10_000, 10_625, 19_375, 10_000],
  )
})
