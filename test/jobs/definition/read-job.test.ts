// Job definitions as existing Chronos files and scripts have them.

import t from 'tap'
import { readJob } from '../../../src/jobs/definition/read-job.ts'
import { showJob } from '../../../src/jobs/definition/show-job.ts'

const DEFAULTS = { epsilon: 'PT60S', cpus: 0.1, mem: 128, disk: 256, user: 'root' }
const NOW = Date.parse('2024-01-01T00:00:00Z')
const read = (json: unknown) => readJob(json, DEFAULTS, NOW)

const refused = (json: unknown): string => {
  try {
    read(json)
    return 'accepted'
  } catch (error) {
    return (error as Error).message
  }
}

t.test('reads a full definition', t => {
  const job = read({
    name: 'nightly-report',
    schedule: 'R/2024-03-01T02:15:00Z/P1D',
    scheduleTimeZone: 'Europe/Berlin',
    command: '/opt/report.sh',
    owner: 'ops@example.org, dev@example.org',
    retries: '3',
    epsilon: 'PT30M',
    cpus: '0.5',
    mem: 512,
    disk: 0,
    concurrent: 'true',
    environmentVariables: [{ name: 'MODE', value: 'full' }],
    fetch: [{ uri: 'https://files.example.org/report.sh', executable: true }],
    constraints: [
      ['rack', 'like', 'r[12]'],
      ['rack', 'GROUP_BY', 'x'],
    ],
    container: { image: 'alpine', network: 'bridge', volumes: [{ containerPath: '/data' }] },
    somethingNew: 1,
  })
  t.match(job, {
    retries: 3,
    cpus: 0.5,
    mem: 512,
    disk: 256,
    concurrent: true,
    runAsUser: 'root',
    shell: true,
    fetch: [{ executable: true, extract: true, cache: false }],
    constraints: [['rack', 'LIKE', 'r[12]']],
    container: { type: 'DOCKER', network: 'BRIDGE', volumes: [{ mode: 'RW' }] },
  })
  t.equal(job.constraints.length, 1)
  t.notOk('somethingNew' in job)
  t.end()
})

t.test('a job as the API returns it can be posted again', t => {
  const uris = ['http://files/a.tgz', 'http://files/b.tgz']
  const job = read({ name: 'a', uris, command: 'x', container: { type: 'MESOS' } })
  t.notOk(job.container)
  t.equal(job.schedule, 'R1/2024-01-01T00:00:00.000Z/PT24H')
  const shown = showJob(job, job.schedule)
  t.match(shown, { uris, fetch: [{ uri: uris[0] }, { uri: uris[1] }] })
  t.same(read(JSON.parse(JSON.stringify(shown))), job)
  t.end()
})

t.test('an invalid definition is rejected with the reason', t => {
  const job = { name: 'a', command: 'x' }
  t.equal(refused([]), 'the body must be an object, not a list')
  t.match(refused({ ...job, container: 1 }), /^'container' must be an object, not 1$/)
  t.match(refused({}), /'' is not a valid job name/)
  t.match(refused({ name: '..' }), /'\.\.' is not a valid job name/)
  t.match(refused({ ...job, constraints: [['rack', 'LIKE']] }), /'rack LIKE' has no value/)
  t.match(refused({ name: 'a/b' }), /'a\/b' is not a valid job name/)
  t.match(refused({ name: 'a'.repeat(201) }), /longer than 200/)
  t.match(refused({ ...job, parents: [] }), /list of parents of 'a' is empty/)
  t.match(refused({ ...job, cpus: 'many' }), /'cpus' must be a number/)
  t.match(refused({ ...job, retries: 1.5 }), /'retries' must be a whole number/)
  t.match(refused({ ...job, disabled: 'perhaps' }), /'disabled' must be true or false/)
  t.match(refused({ ...job, uris: ['a'], fetch: [{ uri: 'b' }] }), /'uris' is the legacy form/)
  t.match(refused({ ...job, constraints: [['rack', 'LIKE', '(']] }), /'\('/)
  t.match(refused({ ...job, constraints: 'rack' }), /'constraints' must be a list/)
  t.match(refused({ ...job, epsilon: 'soon' }), /'soon' is not a period/)
  t.match(refused({ ...job, overlap: 'maybe' }), /one of "skip", "queue", "parallel"/)
  t.match(
    refused({ ...job, container: { image: 'x', volumes: [{ mode: 'RX' }] } }),
    /'container.volumes\[0\].mode' must be "RW" or "RO"/,
  )
  t.end()
})
