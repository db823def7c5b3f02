// Shell completion of commands, flags and arguments.

import t from 'tap'
import { flag } from '../../../src/base/flags.ts'
import { isSafe, nextArgument, nextName } from '../../../src/cli/shell/complete.ts'

const NAMES = ['task list', 'task kill', 'config', 'config show', 'quota', 'agent', 'agent list']

t.test('command names are completed word by word', async t => {
  t.same(nextName(NAMES, [])?.words, ['task', 'config', 'quota', 'agent', 'help'])
  t.same(nextName(NAMES, ['help'])?.words, ['task', 'config', 'quota', 'agent'])
  t.same(nextName(NAMES, ['task'])?.words, ['list', 'kill'])
  t.same(nextName(NAMES, ['agent'])?.words, ['list'])
  t.equal(nextName(NAMES, ['quota']), undefined)
  t.equal(nextName(NAMES, ['task', 'kill']), undefined)
  t.equal(nextName(NAMES, ['task', 'kill', 'x']), undefined)
  t.equal(nextName(NAMES, ['none']), undefined)
})

t.test('flags and arguments are completed by their kind', async t => {
  const command = {
    name: 'x',
    summary: '',
    flags: { all: flag.boolean({ help: '' }), agent: flag.string({ help: '' }) },
    positionals: [
      { name: 'TASK', help: '' },
      { name: 'HOW', help: '', values: ['now', 'later'] },
      { name: 'HOST', help: '', rest: true },
    ],
  }
  const next = (current: string, ...before: string[]) => nextArgument(command, before, current)
  t.match(next(''), { list: 'tasks', words: { length: 0 } })
  t.match(next('', '--all'), { list: 'tasks' })
  t.match(next('', 'web'), { list: undefined, words: ['now', 'later'] })
  t.match(next('', 'web', 'now'), { list: 'agents' })
  t.match(next('', 'web', 'now', 'a', 'b'), { list: 'agents' })
  t.match(next('--'), { words: ['--all', '--agent=', '--help'] })
  t.match(next('--agent=ho'), { prefix: '--agent=', list: 'agents' })
  t.match(next('ho', '--agent'), { prefix: '', list: 'agents' })
  t.match(next('', '--agent', 'host-1'), { list: 'tasks' }, "a flag's value is no argument")
})

t.test('words that a shell would evaluate are never offered', async t => {
  for (const word of ['web.1', 'a/b', 'host-7:5051', '--agent=x']) t.ok(isSafe(word), word)
  for (const word of ['$(id)', '`id`', 'a b', "it's", 'a;b', '<x', '*', '~', 'a\nb', '']) {
    t.notOk(isSafe(word), word)
  }
})

t.test('completion depends on the position in the command line', async t => {
  const names = ['task list', 'task kill', 'agent', 'agent list', 'top']
  const next = (...before: string[]) => nextName(names, before)
  t.strictSame(next(), { prefix: '', words: ['task', 'agent', 'top', 'help'] })
  t.strictSame(next('help'), { prefix: '', words: ['task', 'agent', 'top'] })
  t.strictSame(next('agent'), { prefix: '', words: ['list'] })
  for (const before of [['top'], ['task', 'kill'], ['top', 'x'], ['x']]) {
    t.equal(next(...before), undefined, before.join(' '))
  }
  const command = {
    name: 'x',
    summary: '',
    flags: { all: flag.boolean({ help: '' }), role: flag.string({ help: '' }) },
    positionals: [{ name: 'TASK', help: '' }],
  }
  const argument = (current: string, ...before: string[]) => nextArgument(command, before, current)
  const nothing = { prefix: '', words: [], list: undefined }
  t.strictSame(argument(''), { ...nothing, list: 'tasks' })
  t.strictSame(argument('', 'web'), nothing, 'there is no second one')
  t.strictSame(argument('--role=e'), { prefix: '--role=', words: [], list: 'roles' })
  t.strictSame(argument('--other=e'), { prefix: '--other=', words: [], list: undefined })
  t.strictSame(argument('e', '--role'), { ...nothing, list: 'roles' })
  t.strictSame(argument('e', '--all'), { ...nothing, list: 'tasks' })
  t.strictSame(argument('-'), { prefix: '', words: ['--all', '--role=', '--help'] })
  t.strictSame(argument('', '--role', 'eng', 'web'), nothing)
  t.strictSame(argument('', '--all', 'web'), nothing)
})
