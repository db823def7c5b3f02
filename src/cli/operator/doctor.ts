// mesos doctor: checks a cluster for common problems, and says what to do.

import { defineFlags } from '../../base/flags.ts'
import { jobsFlags, servicesFlags } from '../client/scheduler.ts'
import { examine } from '../doctor/examine.ts'
import { findingsText, plural } from '../doctor/finding.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'

const flags = defineFlags({ ...servicesFlags, ...jobsFlags, ...jsonFlag })

export const doctorCommand: Command<typeof flags> = {
  name: 'mesos doctor',
  summary:
    'Checks for common problems: addresses, clocks, versions, ports, who leads and votes, disks, agents that are away or refused, rights, frameworks without their scheduler, services that are down, waiting or failing, jobs whose last run failed. Prints a line for each problem, with what to do, and changes nothing. The exit status is 0 only if nothing is wrong; notes do not count.',
  flags,
  examples: [
    'mesos doctor',
    'mesos doctor --master=10.0.0.1:5050,10.0.0.2:5050,10.0.0.3:5050 --json',
  ],
  run: async given => {
    const { findings, masters, agents } = await examine(given)
    const isWell = !findings.some(({ level }) => level === 'wrong')
    show(given.json, { well: isWell, masters, agents, findings }, () => {
      const asked = `${plural(masters, 'master')} and ${plural(agents, 'agent')} were asked`
      return `${findingsText(findings)}${isWell ? `All is well: ${asked}.` : `${asked}.`}\n`
    })
    return isWell ? 0 : 1
  },
}
