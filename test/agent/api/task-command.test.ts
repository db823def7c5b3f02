// Looking up a task's command, and redacting its secrets.

import t from 'tap'
import { shownCommand, taskCommand } from '../../../src/agent/api/task-command.ts'
import { taskRecord } from '../../../src/agent/state/task-record.ts'
import { AWARE, command } from '../world.ts'

t.test('finds the command of a queued, running or completed task', t => {
  const record = (id: string, value = id) => taskRecord(command(id, value), AWARE)
  const executor = {
    queued: new Map<string, object>([
      ['queued', command('queued', 'queued')],
      ['custom', { executor: { command: { value: 'custom' } } }],
      ['none', {}],
    ]),
    tasks: new Map([['runs', record('runs')]]),
    terminated: new Map([['ended', record('ended')]]),
    completed: [record('done', 'earlier'), record('done'), record('other')],
  }
  const over = [[record('old', 'earlier')], [record('old'), record('last')]]
  const framework = {
    executors: new Map([['e', executor]]),
    completedExecutors: { toArray: () => over.map(completed => ({ completed })) },
  }
  const state = {
    framework: (id: string) => (id === 'here' ? framework : undefined),
    completedFrameworks: new Map([['gone', framework]]),
  }
  const of = (frameworkId: string, id: string) => taskCommand({ state } as never, frameworkId, id)
  for (const id of ['queued', 'custom', 'runs', 'ended', 'done', 'old']) {
    t.strictSame([of('here', id)?.value, of('gone', id)?.value], [id, id])
  }
  for (const id of ['none', 'unknown']) t.equal(of('here', id), undefined)
  t.equal(of('unknown', 'runs'), undefined)
  t.end()
})

t.test('redacts possible secrets from a command', t => {
  t.strictSame(shownCommand({}), { shell: true, arguments: [], environment: [], uris: [] })
  const hidden = ['DB_PASSWORD', 'apikey', 'API_KEY', 'ACCESSKEY', 'AWS_ACCESS_KEY', 'OAUTH']
  const variables = [
    { name: 'A', value: 'a' },
    { name: 'B', type: 'SECRET' as const, value: 'b' },
    { name: 'C' },
    ...hidden.map(name => ({ name, value: 'x' })),
  ]
  const plain = { shell: false, value: 'v', arguments: ['w'], user: 'ann' }
  t.strictSame(shownCommand({ ...plain, environment: { variables }, uris: [{ value: '/u' }] }), {
    ...plain,
    environment: [{ name: 'A', value: 'a' }, ...['B', 'C', ...hidden].map(name => ({ name }))],
    uris: ['/u'],
  })
  t.end()
})
