// The output of `mesos holdings`.

import t from 'tap'
import { holdingsText } from '../../src/cli/operator/holdings.ts'

t.test('age and maker are shown as far as they are known', t => {
  const common = { agent_id: 'S1', hostname: 'host-1', role: 'db', static: false, in_use: false }
  const frameworks = [{ id: 'F1', name: 'mariadb' }]
  const now = 1_000_000
  const rows = [
    { ...common, amounts: { disk: 5 }, made: now - 59, maker: {}, frameworks },
    { ...common, amounts: { disk: 5 }, made: now + 5, maker: { name: 'ops' } },
    {
      ...common,
      amounts: { disk: 5 },
      volume: 'v1',
      made: now - 7_300,
      maker: { framework_id: 'F0', name: 'mysql', exists: false },
    },
    { ...common, amounts: { disk: 5 }, made: now - 172_800, maker: { framework_id: 'F1' } },
    { ...common, amounts: { cpus: 1 }, static: true, in_use: true },
  ]
  t.equal(
    holdingsText(rows, now),
    `ROLE  AGENT   RESOURCES  VOLUME  PRINCIPAL  AGE   CREATED BY       FOR      IN USE  KIND
db    host-1  disk:5     -       -          59 s  an operator      mariadb  no      dynamic
db    host-1  disk:5     -       -          0 s   operator ops     nobody   no      dynamic
db    host-1  disk:5     v1      -          2 h   mysql (removed)  nobody   no      dynamic
db    host-1  disk:5     -       -          2 d   F1               nobody   no      dynamic
db    host-1  cpus:1     -       -          -     -                nobody   yes     static
`,
  )
  t.end()
})
