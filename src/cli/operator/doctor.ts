// mesos doctor: checks a cluster for common problems, and suggests fixes.

import { plural } from '../../base/plural.ts'
import { defineFlags } from '../../base/flags.ts'
import { jobsFlags, servicesFlags } from '../client/scheduler.ts'
import { examine } from '../doctor/examine.ts'
import { findingsText } from '../doctor/finding.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'

const flags = defineFlags({ ...servicesFlags, ...jobsFlags, ...jsonFlag })

export const doctorCommand: Command<typeof flags> = {
  name: 'mesos doctor',
  summary:
    'Check the cluster for common problems: addresses, clocks, versions, ports, leader election, disks, disconnected or rejected agents, isolation, disconnected frameworks, unhealthy services and failed jobs. Prints each problem with a suggested fix, and changes nothing. Exits with 1 if there is a problem; notes do not count.',
  flags,
  examples: [
    'mesos doctor',
    'mesos doctor --master=10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050 --json',
  ],
  run: async given => {
    const { findings, masters, agents } = await examine(given)
    const isWell = !findings.some(({ level }) => level === 'wrong')
    show(given.json, { well: isWell, masters, agents, findings }, () => {
      const checked = `Checked ${plural(masters, 'master')} and ${plural(agents, 'agent')}`
      return `${findingsText(findings)}${isWell ? 'No problems found. ' : ''}${checked}.\n`
    })
    return isWell ? 0 : 1
  },
}
