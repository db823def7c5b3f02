// mesos holdings and mesos give-back: list reservations and volumes, and release those of a role.

import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { type Holding, Holdings } from '../../messages/holding.ts'
import { clientFlags } from '../client/client-flags.ts'
import { leaderOf } from '../client/caller.ts'
import { answerOf, readFromMaster, refusal } from '../client/http-answer.ts'
import { agentMeant } from '../client/meant.ts'
import type { Command } from '../shell/main.ts'
import { ageText } from '../shell/age.ts'
import { amountsText } from '../shell/amounts.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { clean, cleanLines, table } from '../shell/table.ts'

const listFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  unused: flag.boolean({
    help: 'Only what no framework may use any more.',
    default: false,
  }),
})

export const holdingsCommand: Command<typeof listFlags> = {
  name: 'mesos holdings',
  summary:
    "Lists reservations and volumes with those who may use them. 'mesos give-back' ends them.",
  flags: listFlags,
  examples: ['mesos holdings --unused'],
  run: async given => {
    const found = await readFromMaster(await leaderOf(given), '/holdings', Holdings)
    const rows = found.holdings.filter(
      ({ frameworks = [] }) => !given.unused || frameworks.length === 0,
    )
    show(given.json, { ...found, holdings: rows }, () =>
      [
        rows.length > 0 ? holdingsText(rows, Date.now() / 1000) : 'Nothing is reserved.\n',
        ...found.giving_back.map(
          ({ agent_id, hostname = agent_id, roles }) =>
            `${clean(hostname)} is away, and gives back: ${clean(roles.join(', '))}\n`,
        ),
      ].join(''),
    )
    return 0
  },
}

export function holdingsText(rows: readonly Holding[], nowSeconds: number): string {
  const cells = rows.map(({ role, hostname, amounts, volume, principal, ...rest }) => [
    role,
    hostname,
    amountsText(amounts),
    volume ?? '-',
    principal ?? '-',
    rest.made === undefined ? '-' : ageText(rest.made, nowSeconds),
    makerText(rest.maker),
    rest.frameworks?.map(({ name }) => name).join(', ') || 'nobody',
    rest.in_use ? 'yes' : 'no',
    rest.static ? 'static' : 'dynamic',
  ])
  const head = [
    'ROLE',
    'AGENT',
    'RESOURCES',
    'VOLUME',
    'PRINCIPAL',
    'AGE',
    'MADE BY',
    'FOR',
    'IN USE',
    'KIND',
  ]
  return table([head, ...cells])
}

function makerText(maker: Holding['maker']): string {
  if (!maker) return '-'
  const { exists, framework_id: id, name } = maker
  if (id === undefined) return name === undefined ? 'an operator' : `operator ${name}`
  return exists === false ? `${name ?? id}, which has ended` : (name ?? id)
}

const giveBackFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  agent: flag.string({
    help: 'Only on this agent: its id, host name or address. Without this flag on all, and on those that are away when they return.',
    example: 'host-7',
  }),
  destroy_data: flag.boolean({
    help: 'Volumes are destroyed with their data. Say that you know.',
    default: false,
  }),
})

export const giveBackCommand: Command<typeof giveBackFlags> = {
  name: 'mesos give-back',
  summary:
    'Unreserves what is reserved for a role and the roles below it, and destroys the volumes there with their data.',
  flags: giveBackFlags,
  positionals: [{ name: 'ROLE', required: true, help: "As 'mesos holdings' lists it." }],
  examples: ['mesos give-back old-team --destroy_data'],
  run: async (given, { positional: [role = ''] }) => {
    const leader = await leaderOf(given)
    const { holdings } = await readFromMaster(leader, '/holdings', Holdings)
    const agent = given.agent === undefined ? undefined : (await agentMeant(leader, given.agent)).id
    const isMeant = (of: string): boolean => of === role || of.startsWith(`${role}/`)
    const volumes = holdings.filter(
      each =>
        each.volume !== undefined &&
        isMeant(each.role) &&
        (agent ?? each.agent_id) === each.agent_id,
    )
    if (volumes.length > 0 && !given.destroy_data) {
      const ids = volumes.slice(0, 5).map(({ volume, hostname }) => `'${volume}' on ${hostname}`)
      throw new UserError(
        'conflict',
        `There is data in volumes of role '${role}': ${ids.join(', ')}.`,
        {
          hint: "'--destroy_data' destroys it.",
        },
      )
    }
    // A volume may have been made since the check above, and disconnected agents may have more volumes.
    const keeping = given.destroy_data ? {} : { keep_data: 'true' }
    const meant = { role, ...(agent !== undefined && { agent }) }
    const answer = await answerOf(leader, '/give-back', { form: { ...meant, ...keeping } })
    if (answer.status !== 200) throw refusal(`The master at ${leader.address}`, answer)
    show(given.json, { ...meant, message: answer.text.trim() }, () => cleanLines(answer.text))
    return 0
  },
}
