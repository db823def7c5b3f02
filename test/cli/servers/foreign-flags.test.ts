// Start scripts of Mesos: each of its flags works here, or is taken with a warning, or refused with the reason.

import t from 'tap'
import { agentFlags } from '../../../src/agent/flags.ts'
import { foreignToAgent, foreignToMaster } from '../../../src/cli/servers/foreign-flags.ts'
import { masterFlags } from '../../../src/master/flags.ts'
import { MESOS_FLAGS } from './mesos-flags.ts'

for (const [server, flags, foreign] of [
  ['master', masterFlags, foreignToMaster],
  ['agent', agentFlags, foreignToAgent],
] as const) {
  const own = Object.entries(flags).flatMap(([name, { aliases }]) => [name, ...aliases])
  t.test(`flags of Mesos' ${server}`, async t => {
    const known = new Set([...own, ...foreign.keys()])
    const all = MESOS_FLAGS[server].trim().split(/\s+/)
    t.strictSame(
      all.filter(name => !known.has(name)),
      [],
      'each is known',
    )
    t.strictSame(
      [...foreign.keys()].filter(name => !all.includes(name)),
      [],
      'nothing else is said to be a flag of Mesos',
    )
    t.strictSame(
      own.filter(name => foreign.has(name)),
      [],
      'none is both',
    )
  })
}
