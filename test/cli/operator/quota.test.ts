// mesos quota, weight and role list, against a fake master.

import t from 'tap'
import type { Flags } from '../../../src/base/flags.ts'
import { quotaCommand, weightCommand } from '../../../src/cli/operator/quota.ts'
import { rolesCommand } from '../../../src/cli/operator/roles.ts'
import { fakeMaster, fakeMaster as master } from '../fake-master.ts'

t.test('roles are listed with their shares', async t => {
  const role = { name: 'eng', weight: 2, frameworks: ['F1'] }
  const master = await fakeMaster(t, {
    '/roles': {
      roles: [
        {
          ...role,
          allocated: { cpus: 1, mem: 0, ports: '[1-2]' },
          quota: { guarantee: { cpus: 4 }, limit: { cpus: 8, mem: 64 } },
        },
        { ...role, name: 'db', frameworks: [] },
      ],
    },
  })
  t.equal(
    await master.run(rolesCommand),
    `ROLE  WEIGHT  FRAMEWORKS  USES    OFFERED  RESERVED  GUARANTEED  LIMIT
eng   2       1           cpus:1  -        -         cpus:4      cpus:8;mem:64
db    2       0           -       -        -         -           -
`,
  )
  const none = await fakeMaster(t, { '/roles': { roles: [] } })
  t.match(await none.run(rolesCommand), /^No role has/)
})

const cpus = (value: number) => ({ cpus: { value } })

t.test('quotas are listed with their usage', async t => {
  const none = await master(t, {
    '/quota': {},
    '/roles': { roles: [] },
  })
  t.equal(await none.run(quotaCommand), 'No role has a quota.\n')
  const { run } = await master(t, {
    '/quota': {
      configs: [
        { role: 'eng', guarantees: cpus(4), limits: { ...cpus(8), gpus: { value: 0 } } },
        { role: 'db', guarantees: { mem: { value: 512 } }, lend: false },
      ],
    },
    '/roles': { roles: [{ name: 'eng', quota: { consumed: { cpus: 2.5, mem: 32 } } }] },
  })
  t.equal(
    await run(quotaCommand),
    `ROLE  GUARANTEED  LIMIT          USED             LENT WHILE IDLE
eng   cpus:4      cpus:8;gpus:0  cpus:2.5;mem:32  yes
db    mem:512     -              -                no
`,
  )
  const [eng] = JSON.parse(String(await run(quotaCommand, '--json'))).configs
  t.strictSame([eng.role, eng.guarantees, eng.consumed], ['eng', cpus(4), { cpus: 2.5, mem: 32 }])
})

t.test('each flag changes only its own setting', async t => {
  const { calls, run } = await master(t, {
    '/quota': { configs: [{ role: 'eng', guarantees: cpus(4), limits: cpus(8), lend: false }] },
  })
  await run(quotaCommand, 'eng', '--limit=cpus:16;gpus:0')
  await run(quotaCommand, 'eng', '--guarantee=', '--force')
  await run(quotaCommand, 'new', '--guarantee=cpus:0.5', '--lend=no')
  await run(quotaCommand, 'eng', '--remove')
  const update = (config: object, force = false) => ({
    type: 'UPDATE_QUOTA',
    update_quota: { force, quota_configs: [config] },
  })
  const limits = { ...cpus(16), gpus: { value: 0 } }
  t.strictSame(calls, [
    update({ role: 'eng', guarantees: cpus(4), limits, lend: false }),
    update({ role: 'eng', guarantees: {}, limits: cpus(8) }, true),
    update({ role: 'new', guarantees: cpus(0.5), limits: {}, lend: false }),
    update({ role: 'eng' }),
  ])
})

t.test('a rejected quota suggests --force', async t => {
  const refusal = "Role 'eng' is already consuming 'cpus:2' (use 'force' flag)"
  const real = await master(t, { '/quota': {} })
  real.refusal = [400, refusal]
  await t.rejects(real.run(quotaCommand, 'eng', '--limit=cpus:1'), {
    message: /rejected the request: Role 'eng' is already consuming 'cpus:2'/,
    hint: /'--force'/,
  })
})

t.test('incomplete or conflicting arguments are rejected', async t => {
  const { calls, run } = await master(t, { '/quota': {} })
  for (const [command, argv, error] of [
    [quotaCommand, ['--limit=cpus:1'], /Missing argument ROLE/],
    [quotaCommand, ['eng'], /Specify what to change/],
    [quotaCommand, ['eng', '--remove', '--limit=cpus:1'], /cannot be combined/],
    [quotaCommand, ['eng', '--limit=cpus'], /'cpus': missing or extra ':'/],
    [quotaCommand, ['eng/dev', '--limit=cpus:1'], /use 'eng', which also covers 'eng\/dev'/],
    [quotaCommand, ['eng', '--limit=cpus:1;ports:2'], /Ports have no quota/],
    [weightCommand, ['eng'], /Missing argument WEIGHT/],
    [weightCommand, ['eng', '0'], /not a valid weight/],
    [weightCommand, ['eng', 'much'], /not a valid weight/],
  ] as const) {
    t.match(await run<Flags>(command, ...argv), [error], argv.join(' '))
  }
  t.strictSame(calls, [])
})

t.test('weights are listed and set', async t => {
  const none = await master(t, { '/weights': [] })
  t.equal(await none.run(weightCommand), 'All roles have the weight 1.\n')
  const { calls, run } = await master(t, {
    '/weights': [{ role: 'eng', weight: 2.5 }],
  })
  t.equal(await run(weightCommand), 'ROLE  WEIGHT\neng   2.5\n')
  await run(weightCommand, 'eng/dev', '0.5')
  t.strictSame(calls, [
    {
      type: 'UPDATE_WEIGHTS',
      update_weights: { weight_infos: [{ role: 'eng/dev', weight: 0.5 }] },
    },
  ])
})
