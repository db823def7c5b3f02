// Completion candidates that are fetched from a master.

import { join } from 'node:path'
import t, { type Test } from 'tap'
import { autocomplete, candidates } from '../../src/cli/autocomplete.ts'
import { withConfig } from '../../src/cli/client/settings.ts'
import { COMMANDS } from '../../src/cli/commands.ts'
import { fakeMaster } from './fake-master.ts'
import { replace } from './in-process.ts'
import { heldPauses, ownProcess, until } from './daemons.ts'
import { scripted } from './scripted.ts'

/** Makes this text the configuration file, and these variables the whole environment. */
function configured(t: Test, config: string, env: object = {}): string {
  const directory = t.testdir({ config })
  replace(t, process, 'env', { MESOS_CLI_CONFIG: join(directory, 'config'), ...env })
  t.teardown(() => withConfig({ MESOS_CLI_CONFIG: '/dev/null' }, []))
  return directory
}

t.test('completion uses the master and credentials of the environment', async t => {
  const callers: unknown[] = []
  const { address, asked } = await scripted(t, [], {
    'GET /leader': { leading: true },
    'GET /list/tasks': (_: unknown, { headers }: { headers: { authorization?: string } }) => {
      callers.push(headers.authorization)
      return { rows: [{ id: 'web.1', name: 'web' }, { id: 'w$(x)' }] }
    },
  })
  configured(t, '', { MESOS_MASTER: address, MESOS_PRINCIPAL: 'ann', MESOS_SECRET: 'x' })
  const next = (current: string, ...words: string[]) => candidates(current, words, COMMANDS, [])
  t.strictSame(await next('we', 'task', 'logs', '--lines', '=', '5', 'we'), ['web.1', 'web'])
  t.equal(asked.at(-1), 'GET /list/tasks?search=we&limit=100')
  t.strictSame(callers, [`Basic ${btoa('ann:x')}`])
  t.strictSame(await next('we', 'why', '--task', '='), ['web.1', 'web'])
  t.strictSame(await next('', 'cat', 'web.1'), [])

  const { outcome, exits } = ownProcess(t)
  const nextPause = heldPauses(t, ms => ms === 400)
  const complete = (...words: string[]) => outcome(() => autocomplete(words, COMMANDS, []))
  t.equal(
    (await complete('w', 'cat', 'w')).out,
    'default\nweb.1 web\n',
    'nothing is printed that a shell would run',
  )
  await until(() => exits().includes(0))
  t.equal((await complete('e', 'quota', 'e')).out, 'default\n\n', 'the master has no such list')
  await nextPause()
  await nextPause()
  const slow = { cat: { summary: '', load: () => new Promise<never>(() => {}) } }
  const late = outcome(() => autocomplete(['', 'cat'], slow, []))
  ;(await nextPause()).end()
  t.equal((await late).out, 'default\n\n')
})

t.test('agents, frameworks and roles are completed from the master', async t => {
  const master = await fakeMaster(t, {
    '/list/agents': { rows: [{ id: 'M-S1', hostname: 'host-1' }, { id: 'M-S2' }] },
    '/list/frameworks': { rows: [{ id: 'F1', name: 'web' }, { id: 'F2' }] },
    '/roles': { roles: [{ name: 'eng' }, { name: 'db' }] },
  })
  const at = `--master=${master.address}`
  const next = (current: string, ...words: string[]) =>
    candidates(current, [...words, current], COMMANDS, ['master'])
  t.strictSame(await next('mast'), ['master'])
  t.strictSame(await next('', 'drain', at), ['host-1', 'M-S2'])
  t.strictSame(await next('M-', 'drain', at), ['M-S1', 'M-S2'])
  t.strictSame(await next('', 'framework', 'inspect', at), ['F1', 'web', 'F2'])
  t.strictSame(await next('e', 'quota', at), ['eng'])
  t.strictSame(await next('--role=', 'why', at), ['--role=eng', '--role=db'])
  t.strictSame(await next('x', 'nothing'), [])
})
