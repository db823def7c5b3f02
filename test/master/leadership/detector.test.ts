import t from 'tap'
import { pid } from '../../../src/actors/pid.ts'
import { collectingLogger } from '../../../src/base/log.ts'
import { Detector } from '../../../src/master/leadership/detector.ts'
import { MasterDetector } from '../../../src/messages/detector.ts'
import { World } from '../../../src/sim/world.ts'

t.test(
  'a request that names the current leader waits for a change, at most ten minutes',
  async t => {
    const world = new World({ log: collectingLogger() })
    const runtime = world.start('10.0.0.1:5050')
    const masters = ['10.0.0.1:5050', '10.0.0.2:5050'] as const
    const info = (id: string, at = 0) => ({
      id,
      ip: 1,
      port: 5050,
      pid: pid('master', masters[at]!),
    })
    const detector = new Detector({ id: 'own', leader: info('one'), masters: () => masters })
    const ref = world.start('10.0.1.1:1').ref(MasterDetector, runtime.spawn(detector, 'detector'))
    const answers: object[] = []
    const ask = (question: object) =>
      void ref.ask('detect', question, { timeoutMs: 1e7 }).then(answer => answers.push(answer))
    const after = async (ms: number) => {
      await world.advance(ms)
      return answers.splice(0)
    }
    const answer = (leader?: object) => [{ ...(leader && { leader }), id: 'own', masters }]
    ask({ known: 'other' })
    t.strictSame(await after(100), answer(info('one')))
    for (const next of [info('one', 1), info('two', 1), undefined]) {
      ask({ known: next?.id === 'two' || next?.id === 'one' ? 'one' : 'two' })
      t.strictSame(await after(100), [])
      detector.appoint(next)
      t.strictSame(await after(100), answer(next))
    }
    ask({ wait_ms: 1_000 })
    await world.advance(100)
    detector.appoint(undefined)
    t.strictSame([await after(800), await after(200)], [[], answer()])
    ask({ wait_ms: 1e6 })
    t.strictSame([await after(599_000), await after(2_000)], [[], answer()])
  },
)
