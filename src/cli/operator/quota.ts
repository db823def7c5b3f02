// mesos quota and mesos weight: how the cluster is shared among roles.

import * as v from 'valibot'
import { defineFlags, flag, problemWith } from '../../base/flags.ts'
import { QuotaConfig } from '../../messages/quota.ts'
import { fromMilli } from '../../resources/milli.ts'
import { parseLimits } from '../../resources/quantities.ts'
import { clientFlags } from '../client/client-flags.ts'
import { findLeader } from '../client/caller.ts'
import { readFromMaster } from '../client/request.ts'
import { callMaster } from '../client/operator-call.ts'
import { amountsText } from '../shell/amounts.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'

type Amounts = NonNullable<QuotaConfig['limits']>

const amounts = (help: string) =>
  flag.string({
    help: `${help} '' removes it. Default: unchanged.`,
    example: 'cpus:8;mem:16384',
    validate: problemWith(parseLimits),
  })

const quotaFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  guarantee: amounts('Resources guaranteed to the role.'),
  limit: amounts('Maximum resources that the role may use.'),
  lend: flag.choice(['yes', 'no'], {
    help: 'Lend idle guaranteed resources to other roles, whose tasks are killed when the role needs them. Default: yes for a new quota, otherwise unchanged.',
  }),
  remove: flag.boolean({ help: 'Remove guarantees and limits of the role.', default: false }),
  force: flag.boolean({
    help: 'Set the quota even if the cluster is too small for it or the role already uses more.',
    default: false,
  }),
})

const Quotas = v.object({ configs: v.optional(v.array(QuotaConfig), []) })
const Amount = v.record(v.string(), v.number())
const Roles = v.object({
  roles: v.array(v.object({ name: v.string(), quota: v.object({ consumed: Amount }) })),
})

export const quotaCommand: Command<typeof quotaFlags> = {
  name: 'mesos quota',
  summary:
    "List the quotas of all roles, or set the guarantee and limit of a role. A quota also covers the role's descendants.",
  flags: quotaFlags,
  positionals: [{ name: 'ROLE', help: 'Top-level role, such as eng.' }],
  examples: [
    'mesos quota',
    "mesos quota eng --guarantee='cpus:8;mem:16384' --limit=cpus:32",
    'mesos quota eng --remove',
  ],
  check: ({ guarantee, limit, lend, remove, force }, [role]) => {
    const changes = [guarantee, limit, lend].some(value => value !== undefined)
    if (role === undefined && (changes || remove || force)) return ['Missing argument ROLE.']
    if (remove && changes)
      return ["'--remove' cannot be combined with '--guarantee', '--limit' or '--lend'."]
    if (role?.includes('/')) {
      const [top] = role.split('/')
      return [`Quotas are set on top-level roles: use '${top}', which also covers '${role}'.`]
    }
    if ([guarantee, limit].some(amounts => amounts?.includes('ports'))) {
      return ['Ports have no quota; use scalar resources such as cpus, mem and disk.']
    }
    return role !== undefined && !changes && !remove
      ? ["Specify what to change: '--guarantee', '--limit', '--lend' or '--remove'."]
      : []
  },
  run: async (given, { positional: [role] }) => {
    const leader = await findLeader(given)
    const { configs } = await readFromMaster(leader, '/quota', Quotas)
    if (role === undefined) {
      const { roles } = await readFromMaster(leader, '/roles', Roles)
      const used = new Map(roles.map(({ name, quota }) => [name, quota.consumed]))
      const shown = configs.map(each => ({ ...each, consumed: used.get(each.role) ?? {} }))
      show(given.json, { configs: shown }, () => quotaText(configs, used))
      return 0
    }
    const { guarantee, limit, lend, remove, force } = given
    const current = configs.find(config => config.role === role)
    const guarantees = amountsOrCurrent(guarantee, current?.guarantees)
    const lends = lend === undefined ? current?.lend : lend === 'yes'
    const config: QuotaConfig = remove
      ? { role }
      : {
          role,
          guarantees,
          limits: amountsOrCurrent(limit, current?.limits),
          // Without guarantees there is nothing to lend.
          ...(lends !== undefined && Object.keys(guarantees).length > 0 && { lend: lends }),
        }
    await callMaster(
      given,
      { type: 'UPDATE_QUOTA', update_quota: { force, quota_configs: [config] } },
      refusal =>
        refusal.includes("'force' flag")
          ? "Pass '--force' to set a quota that cannot currently be met."
          : undefined,
    )
    return 0
  },
}

/** The amounts that a flag gives. Without the flag, the amounts that the role has already. */
const amountsOrCurrent = (text: string | undefined, current: Amounts = {}): Amounts =>
  text === undefined
    ? current
    : Object.fromEntries(
        [...parseLimits(text)].map(([name, milli]) => [name, { value: fromMilli(milli) }]),
      )

function quotaText(
  configs: readonly QuotaConfig[],
  used: ReadonlyMap<string, Readonly<Record<string, number>>>,
): string {
  if (configs.length === 0) return 'No role has a quota.\n'
  const plain = (of: Amounts = {}): string =>
    amountsText(Object.fromEntries(Object.entries(of).map(([name, { value }]) => [name, value])))
  const rows = configs.map(({ role, guarantees, limits, lend = true }) => [
    role,
    plain(guarantees) || '-',
    plain(limits) || '-',
    amountsText(used.get(role)) || '-',
    lend ? 'yes' : 'no',
  ])
  return table([['ROLE', 'GUARANTEED', 'LIMIT', 'USED', 'LENT WHILE IDLE'], ...rows])
}

const weightFlags = defineFlags({ ...clientFlags, ...jsonFlag })

const Weights = v.array(v.object({ role: v.string(), weight: v.number() }))

export const weightCommand: Command<typeof weightFlags> = {
  name: 'mesos weight',
  summary:
    'List the fair-share weights of roles, or set one. The default weight is 1; a role with weight 2 gets twice the share.',
  flags: weightFlags,
  positionals: [
    { name: 'ROLE', help: 'Role, such as eng or eng/dev. Its weight is relative to its siblings.' },
    { name: 'WEIGHT', help: 'A number above 0.' },
  ],
  examples: ['mesos weight', 'mesos weight eng 2'],
  check: (_, [role, weight]) => {
    if (role === undefined) return []
    if (weight === undefined) return [`Missing argument WEIGHT for role '${role}'.`]
    return Number(weight) > 0 && Number.isFinite(Number(weight))
      ? []
      : [`'${weight}' is not a valid weight: expected a number above 0.`]
  },
  run: async (given, { positional: [role, weight] }) => {
    if (role === undefined) {
      const weights = await readFromMaster(await findLeader(given), '/weights', Weights)
      const rows = weights.map(each => [each.role, String(each.weight)])
      show(given.json, weights, () =>
        rows.length > 0 ? table([['ROLE', 'WEIGHT'], ...rows]) : 'All roles have the weight 1.\n',
      )
      return 0
    }
    const weight_infos = [{ role, weight: Number(weight) }]
    await callMaster(given, { type: 'UPDATE_WEIGHTS', update_weights: { weight_infos } })
    return 0
  },
}
