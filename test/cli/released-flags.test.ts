// Flags of released daemons keep their names, types and defaults.

import t from 'tap'
import { agentFlags } from '../../src/agent/flags.ts'
import type { Flags } from '../../src/base/flags.ts'
import { clusterFlags } from '../../src/cli/cluster/local.ts'
import { executeFlags } from '../../src/cli/execute/flags.ts'
import { masterFlags } from '../../src/master/flags.ts'
import { RELEASED_FLAGS } from './released-flags.ts'

const COMMANDS: Readonly<Record<keyof typeof RELEASED_FLAGS, Flags>> = {
  'mesos-master': masterFlags,
  'mesos-agent': agentFlags,
  'mesos-execute': executeFlags,
  'mesos-local': clusterFlags,
}

for (const [command, flags] of Object.entries(COMMANDS)) {
  t.test(`flags of ${command}`, async t => {
    const released = RELEASED_FLAGS[command as keyof typeof RELEASED_FLAGS].trim().split('\n')
    for (const line of released) {
      const [names = '', kind = '', ...preset] = line.trim().split(' ')
      const [name = '', ...old] = names.split('|')
      const flag = flags[name]
      if (!flag) {
        t.fail(`--${name} is gone`)
        continue
      }
      const { type, required, default: value } = flag
      t.equal(required ? `${type}!` : type, kind, name)
      t.equal(value === undefined ? '' : flag.format(value), preset.join(' '), `default of ${name}`)
      t.ok(flag.help !== '' && flag.group !== '', `--help tells what ${name} does`)
      for (const alias of old) t.ok(flag.aliases.includes(alias), `--${alias} still works`)
    }
  })
}
