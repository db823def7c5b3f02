import t from 'tap'
import { FrameworkSlot } from '../../../src/master/allocator/framework-slot.ts'
import { parseResources } from '../../../src/resources/parse.ts'
import { parseQuantities } from '../../../src/resources/quantities.ts'
import { Resources } from '../../../src/resources/resources.ts'

const R = parseResources
const Q = parseQuantities

const slot = (suppressed: readonly string[] = []) =>
  new FrameworkSlot(
    'f',
    {
      roles: new Set(['a', 'b']),
      suppressed: new Set(suppressed),
      takesGpus: false,
      takesRevocable: false,
      takesShared: false,
      takesRefined: true,
      regionAware: false,
      minimum: new Map(),
    },
    true,
  )

const revocable = (text: string) =>
  Resources.of(
    R(text)
      .list()
      .map(each => ({ ...each, revocable: {} })),
  )

t.test('a framework may preempt until it leaves room for another task in an offer', async t => {
  const half = R('cpus:0.5;mem:10')
  for (const [why, need, left, mayPreempt] of [
    ['most tasks fit into one CPU', '', R('cpus:1;mem:10'), false],
    ['its tasks may need more', '', half, true],
    ['no task runs without memory', '', R('cpus:9'), true],
    ['its last task fits', 'cpus:0.5;mem:10', half, false],
    ['its last task does not fit', 'cpus:2;mem:10', R('cpus:1;mem:10'), true],
    ['a task may use loans', 'cpus:2', R('cpus:1').add(revocable('cpus:2')), false],
    ['no task mixes them', 'cpus:2', R('cpus:1').add(revocable('cpus:1')), true],
  ] as const) {
    const framework = slot()
    framework.lastTaskSize = Q(need)
    framework.recordResponse(left, false)
    t.strictSame([framework.mayPreempt, framework.hasDemand], [mayPreempt, false], why)
  }

  const helped = slot()
  helped.markReclaimedFor()
  helped.recordResponse(half, false)
  t.notOk(helped.mayPreempt, 'loans came back for it, and it did not use them')
  helped.wake(0)
  t.strictSame([helped.mayPreempt, helped.hasDemand], [true, true])
  helped.recordResponse(half, false)
  t.ok(helped.mayPreempt, 'what came back before counts no more')
  helped.recordResponse(R('cpus:1;mem:10'), false)
  helped.recordResponse(half, false)
  t.notOk(helped.mayPreempt, 'who declines is no hungrier than before')
  helped.recordResponse(half, true)
  t.strictSame([helped.mayPreempt, helped.hasDemand], [true, true], 'it has launched something')
})

t.test(
  'a framework that fills its offers with small tasks gets offers limited to several tasks',
  async t => {
    const framework = slot()
    const fair = Q('cpus:6;mem:10')
    framework.recordResponse(R('mem:1'), true)
    t.equal(framework.offerLimit(fair), undefined, 'nobody knows how large its tasks are')
    framework.recordTask(Q('cpus:1;mem:2'))
    framework.recordTask(Q('cpus:0.5;mem:5'))
    t.equal(framework.offerLimit(fair), undefined)
    framework.recordResponse(R('cpus:1;mem:4'), true)
    t.strictSame(framework.offerLimit(fair), Q('cpus:6;mem:20'))
    t.strictSame(framework.offerLimit(Q('')), Q('cpus:4;mem:20'))
    framework.recordResponse(R('cpus:1;mem:4'), false)
    t.equal(framework.offerLimit(fair), undefined, 'it has declined an offer')
    framework.recordResponse(R('cpus:1;mem:5'), true)
    t.equal(framework.offerLimit(fair), undefined, 'it has left room for another one')
  },
)

t.test(
  'memory without CPUs is usable only by frameworks with no task yet or a CPU-less task',
  async t => {
    const framework = slot()
    const canUse = (text: string) => framework.canUse(R(text))
    t.ok(canUse('mem:1'))
    framework.recordTask(Q('cpus:1;mem:2'))
    framework.recordTask(Q('cpus:1'))
    t.strictSame(['mem:1', 'mem(a):1', 'cpus:1'].map(canUse), [false, true, true])
    framework.recordTask(Q('mem:1'))
    t.ok(canUse('mem:1'))
    framework.recordTask(Q('cpus:1'))
    t.ok(canUse('mem:1'))
  },
)

t.test(
  'a framework is served in its roles unless it is inactive or has suppressed them',
  async t => {
    const framework = slot(['b'])
    const served = () => ['a', 'b', 'c'].filter(role => framework.isServed(role))
    t.strictSame(served(), ['a'])
    framework.active = false
    t.strictSame(served(), [])
  },
)
