// mesos role list: the roles, and how the cluster is shared among them.

import * as v from 'valibot'
import { defineFlags } from '../../base/flags.ts'
import { findLeader } from '../client/caller.ts'
import { clientFlags } from '../client/client-flags.ts'
import { readFromMaster } from '../client/request.ts'
import { amountsText } from '../shell/amounts.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'

const flags = defineFlags({ ...clientFlags, ...jsonFlag })

const Amounts = v.optional(v.record(v.string(), v.unknown()), {})
const Role = v.looseObject({
  name: v.string(),
  weight: v.number(),
  frameworks: v.array(v.string()),
  allocated: Amounts,
  offered: Amounts,
  reserved: Amounts,
  quota: v.optional(v.looseObject({ guarantee: Amounts, limit: Amounts })),
})
const Roles = v.object({ roles: v.array(Role) })

export const rolesCommand: Command<typeof flags> = {
  name: 'mesos role list',
  summary:
    "List roles with their allocated, offered and reserved resources. 'mesos quota' and 'mesos weight' change their shares.",
  flags,
  examples: ['mesos role list'],
  run: async given => {
    const { roles } = await readFromMaster(await findLeader(given), '/roles', Roles)
    const rows = roles.map(({ name, weight, frameworks, quota, ...amounts }) => [
      name,
      String(weight),
      String(frameworks.length),
      ...[amounts.allocated, amounts.offered, amounts.reserved].map(amountsCell),
      amountsCell(quota?.guarantee ?? {}),
      amountsCell(quota?.limit ?? {}),
    ])
    const head = [
      'ROLE',
      'WEIGHT',
      'FRAMEWORKS',
      'USES',
      'OFFERED',
      'RESERVED',
      'GUARANTEED',
      'LIMIT',
    ]
    show(given.json, roles, () =>
      rows.length > 0 ? table([head, ...rows]) : 'No role has a framework, a quota or a weight.\n',
    )
    return 0
  },
}

function amountsCell(amounts: Readonly<Record<string, unknown>>): string {
  const some = Object.entries(amounts).filter(([, value]) => typeof value === 'number' && value > 0)
  return amountsText(Object.fromEntries(some)) || '-'
}
