// mesos framework list, inspect and teardown.

import * as v from 'valibot'
import { UserError } from '../../base/errors.ts'
import { defineFlags, flag } from '../../base/flags.ts'
import { clientFlags } from '../client/client-flags.ts'
import { findLeader, type Server } from '../client/caller.ts'
import { readFromMaster } from '../client/request.ts'
import { fetchList } from '../client/lists.ts'
import { resolveFramework } from '../client/resolve.ts'
import { callMaster } from '../client/operator-call.ts'
import { confirm, yesFlag } from '../shell/confirm.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, objectText, oneLineFlag, show } from '../shell/output.ts'
import { clean, table } from '../shell/table.ts'

const listFlags = defineFlags({
  ...clientFlags,
  ...jsonFlag,
  all: flag.boolean({ help: 'Include inactive and completed frameworks.', default: false }),
})

const Row = v.looseObject({
  id: v.string(),
  name: v.string(),
  hostname: v.string(),
  state: v.string(),
})
type Row = v.InferOutput<typeof Row>

export const listCommand: Command<typeof listFlags> = {
  name: 'mesos framework list',
  summary: 'List active frameworks, or all with --all.',
  flags: listFlags,
  short: { a: 'all' },
  examples: ['mesos framework list --all'],
  run: async given => {
    const leader = await findLeader(given)
    const all = (await fetchList(leader, 'frameworks', '', Row)) ?? (await ofOldMaster(leader))
    const shown = given.all ? all : all.filter(({ state }) => state === 'active')
    const rows = shown.map(({ id, state, hostname, name }) => [
      id,
      state === 'active' ? 'True' : 'False',
      hostname,
      name,
    ])
    show(given.json, shown, () => table([['ID', 'Active', 'Hostname', 'Name'], ...rows]))
    return 0
  },
}

const Old = v.looseObject({
  id: v.string(),
  name: v.string(),
  hostname: v.string(),
  active: v.boolean(),
})

async function ofOldMaster(leader: Server): Promise<readonly Row[]> {
  const schema = v.object({ frameworks: v.array(Old), completed_frameworks: v.array(Old) })
  const { frameworks, completed_frameworks } = await readFromMaster(leader, '/frameworks', schema)
  return [
    ...frameworks.map(each => ({ ...each, state: each.active ? 'active' : 'inactive' })),
    ...completed_frameworks.map(each => ({ ...each, state: 'completed' })),
  ]
}

const FRAMEWORK = {
  name: 'FRAMEWORK',
  required: true,
  help: 'Framework ID or name, or a unique part of either.',
}

const inspectFlags = defineFlags({ ...clientFlags, ...oneLineFlag })

export const inspectCommand: Command<typeof inspectFlags> = {
  name: 'mesos framework inspect',
  summary: 'Print the details of a framework, without its tasks, as JSON.',
  flags: inspectFlags,
  positionals: [FRAMEWORK],
  examples: ['mesos framework inspect marathon'],
  run: async (given, { positional: [query = ''] }) => {
    const leader = await findLeader(given)
    const found = await frameworkDetails(leader, (await resolveFramework(leader, query)).id)
    const { tasks: _, unreachable_tasks: _2, completed_tasks: _3, ...rest } = found
    process.stdout.write(objectText(given.json, rest))
    return 0
  },
}

const FrameworkDetails = v.looseObject({
  id: v.string(),
  name: v.string(),
  tasks: v.optional(v.array(v.unknown()), []),
})

async function frameworkDetails(
  leader: Server,
  id: string,
): Promise<v.InferOutput<typeof FrameworkDetails>> {
  const schema = v.object({
    frameworks: v.array(FrameworkDetails),
    completed_frameworks: v.optional(v.array(FrameworkDetails), []),
  })
  const path = `/frameworks?framework_id=${encodeURIComponent(id)}`
  const { frameworks, completed_frameworks: ended } = await readFromMaster(leader, path, schema)
  const found = [...frameworks, ...ended].find(each => each.id === id)
  if (found) return found
  throw new UserError('not_found', `The master knows only the ID of framework ${id}.`)
}

const teardownFlags = defineFlags({ ...clientFlags, ...yesFlag, ...jsonFlag })

export const teardownCommand: Command<typeof teardownFlags> = {
  name: 'mesos framework teardown',
  summary: 'Remove a framework permanently and kill all its tasks.',
  flags: teardownFlags,
  positionals: [FRAMEWORK],
  examples: ['mesos framework teardown old-batch'],
  run: async (given, { positional: [query = ''] }) => {
    const leader = await findLeader(given)
    const { id, name, state } = await resolveFramework(leader, query)
    if (state === 'completed') {
      throw new UserError('conflict', `Framework '${name}' (${id}) was already removed.`)
    }
    const { length } = (await frameworkDetails(leader, id)).tasks
    const tasks = length === 0 ? '' : length === 1 ? ' and its task' : ` and its ${length} tasks`
    const action = `removes framework '${name}' (${id})${tasks} at ${leader.address} permanently; its reservations and volumes remain`
    if (!(await confirm(given, action))) return 1
    await callMaster(given, { type: 'TEARDOWN', teardown: { framework_id: { value: id } } })
    const done = { framework_id: id, name, state: 'completed' }
    show(given.json, done, () => `Framework '${clean(name)}' (${id}) was removed.\n`)
    return 0
  },
}
