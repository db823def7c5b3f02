// mesos __autocomplete__: serves a shell's completion request, in the format of Mesos' own CLI.

import * as v from 'valibot'
import { withConfig } from './client/settings.ts'
import { masterFlag } from './client/master-flag.ts'
import { findLeader } from './client/caller.ts'
import { sendRequest } from './client/request.ts'
import type { Entries } from './commands.ts'
import { isSafe, type List, type Next, nextArgument, nextName } from './shell/complete.ts'

const TIMEOUT_MS = 400
const MAX_CANDIDATES = 100

/** Prints the completion mode, and the candidates on a second line. After the timeout, or if no master responds, there are no candidates. */
export async function autocomplete(
  [current = '', ...words]: readonly string[],
  entries: Entries,
  programs: readonly string[],
): Promise<void> {
  const timeout = new Promise<string[]>(resolve => setTimeout(() => resolve([]), TIMEOUT_MS))
  const found = await Promise.race([timeout, candidates(current, words, entries, programs)]).catch(
    () => [],
  )
  process.stdout.write(`default\n${found.filter(isSafe).join(' ')}\n`, () => process.exit(0))
}

/** The words that may come next. `words`: the words after `mesos`. */
export async function candidates(
  current: string,
  words: readonly string[],
  entries: Entries,
  programs: readonly string[],
): Promise<string[]> {
  // The last word is the current one, but Mesos' own script leaves it out if it is empty.
  const before = words.at(-1) === current ? words.slice(0, -1) : words
  const next =
    nextName([...Object.keys(entries), ...programs], before) ??
    (await afterCommand(before.filter(isNoEqualsSign), current, entries))
  if (!next) return []
  const { prefix, words: fixed, list } = next
  const start = current.slice(prefix.length)
  const all = list ? [...fixed, ...(await fetchNames(list, start, before))] : fixed
  return [...new Set(all)].filter(word => word.startsWith(start)).map(word => prefix + word)
}

/** Bash splits `--flag=value` into three words. */
const isNoEqualsSign = (word: string): boolean => word !== '='

async function afterCommand(
  before: readonly string[],
  current: string,
  entries: Entries,
): Promise<Next | undefined> {
  const typed = before[0] === 'help' ? before.slice(1) : before
  const [first = '', second = ''] = typed
  const isTwoWords = Object.hasOwn(entries, `${first} ${second}`)
  const name = isTwoWords ? `${first} ${second}` : first
  if (!Object.hasOwn(entries, name)) return undefined
  return nextArgument(await entries[name]!.load(), typed.slice(isTwoWords ? 2 : 1), current)
}

const Rows = v.object({
  rows: v.array(
    v.object({ id: v.string(), name: v.optional(v.string()), hostname: v.optional(v.string()) }),
  ),
})
const Roles = v.object({ roles: v.array(v.object({ name: v.string() })) })

/** Fetches ids and names from the master or scheduler that the command line, the environment or the configuration file names. */
async function fetchNames(list: List, start: string, before: readonly string[]): Promise<string[]> {
  const env = await withConfig(process.env, before)
  const given = (name: string): string | undefined =>
    before.findLast(word => word.startsWith(`--${name}=`))?.slice(name.length + 3) ??
    env[`MESOS_${name.toUpperCase()}`]
  const masters = {
    master: given('master') ?? String(masterFlag.default),
    principal: env['MESOS_PRINCIPAL'],
    secret: env['MESOS_SECRET'],
    cluster_secret: env['MESOS_CLUSTER_SECRET'],
  }
  if (list === 'services') {
    const { serviceNames } = await import('./services/resolve.ts')
    return serviceNames({ ...masters, marathon: given('marathon') })
  }
  if (list === 'jobs') {
    const { jobNames } = await import('./jobs/api.ts')
    return jobNames({ ...masters, chronos: given('chronos') })
  }
  const server = await findLeader(masters)
  const json = async (path: string): Promise<unknown> =>
    JSON.parse((await sendRequest(server, path)).text)
  if (list === 'roles') return v.parse(Roles, await json('/roles')).roles.map(({ name }) => name)
  const query = new URLSearchParams({ search: start, limit: String(MAX_CANDIDATES) })
  const { rows } = v.parse(Rows, await json(`/list/${list}?${query.toString()}`))
  return rows.flatMap(({ id, name, hostname }) =>
    list === 'agents' ? [hostname ?? id, ...(start === '' ? [] : [id])] : [id, name ?? id],
  )
}
