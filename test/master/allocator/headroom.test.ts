import t from 'tap'
import { AgentSlot } from '../../../src/master/allocator/agent-slot.ts'
import { Headroom } from '../../../src/master/allocator/headroom.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseQuantities } from '../../../src/resources/quantities.ts'

const Q = parseQuantities

/** Agents with so many CPUs, and a function that settles the headroom and shows who keeps how many and who keeps fewer than before. */
function cluster(cpus: Readonly<Record<string, number>>) {
  const headroom = new Headroom()
  const agents = Object.entries(cpus).map(
    ([id, n]) => new AgentSlot(id, parseResources(`cpus:${n}`), { hostname: id }),
  )
  const byId = Object.fromEntries(agents.map(agent => [agent.id, agent]))
  const kept = () =>
    Object.fromEntries(
      agents.flatMap(agent => {
        const milli = headroom.of(agent).get('cpus')
        return milli === undefined ? [] : [[agent.id, milli / 1000]]
      }),
    )
  const settle = (wanted: number, changed: readonly string[] = []) => {
    const released = headroom.settle(
      Q(`cpus:${wanted}`),
      changed.map(id => byId[id]!),
      agents,
    )
    return [kept(), [...released].map(({ id }) => id)]
  }
  return { headroom, byId, kept, settle }
}

t.test(
  'headroom is placed on the agents with most free, and released from the smallest first',
  t => {
    const { headroom, byId, kept, settle } = cluster({ a: 2, b: 4, c: 3 })
    t.strictSame(settle(0), [{}, []])
    t.strictSame(settle(5), [{ b: 4, c: 1 }, []])
    t.strictSame(new Map(headroom.sum), Q('cpus:5'))
    t.strictSame(
      headroom.on(agent => agent !== byId['b']),
      Q('cpus:1'),
    )
    t.strictSame(settle(4.5), [{ b: 4, c: 0.5 }, ['c']])
    t.strictSame(settle(3), [{ b: 3 }, ['c', 'b']])
    headroom.consume(byId['b']!, Q('cpus:1;mem:5'))
    headroom.consume(byId['a']!, Q('cpus:1'))
    t.strictSame(kept(), { b: 2 })
    headroom.remove(byId['b']!)
    t.strictSame([kept(), new Map(headroom.sum)], [{}, Q('')])
    t.end()
  },
)

t.test(
  "an agent's headroom never exceeds its free resources; other agents take the remainder",
  async t => {
    const { byId, settle } = cluster({ a: 4, b: 3 })
    t.strictSame(settle(4), [{ a: 4 }, []])
    const seat = { role: 'r', frameworkId: 'f' }
    byId['a']!.change(seat, 'used', parseResources('cpus:3'), 1, 0)
    t.strictSame(settle(4, ['a']), [{ a: 1, b: 3 }, []])
    byId['b']!.inactiveReason = 'it is away'
    t.strictSame(settle(4, ['b']), [{ a: 1 }, []])
    byId['b']!.inactiveReason = undefined
    t.strictSame(settle(4, ['b']), [{ a: 1, b: 3 }, []])
  },
)

t.test(
  'all agents are searched again after the required headroom dropped below what is free',
  async t => {
    const { settle } = cluster({ a: 2 })
    t.strictSame(settle(3), [{ a: 2 }, []])
    t.strictSame(settle(1), [{ a: 1 }, ['a']])
    t.strictSame(settle(2), [{ a: 2 }, []])
  },
)

t.test(
  'headroom is consolidated on an agent that already has more, a few agents at a time',
  async t => {
    const { byId, settle } = cluster({ a: 2, b: 2, c: 2 })
    t.strictSame(settle(5), [{ a: 2, b: 2, c: 1 }, []])
    byId['a']!.total = parseResources('cpus:4')
    t.strictSame(settle(5, ['a']), [{ a: 4, c: 1 }, ['b']])
    t.strictSame(settle(5, ['c']), [{ a: 4, c: 1 }, []], 'the smaller piece attracts nothing')

    const many = cluster(Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`a${i}`, 1])))
    many.settle(40)
    many.byId['a0']!.total = parseResources('cpus:100')
    many.settle(40, ['a0'])
    t.equal(many.kept()['a0'], 32)
    many.settle(40, ['a0'])
    t.strictSame(many.kept(), { a0: 40 })
  },
)
