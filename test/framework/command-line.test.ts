// The address of the master for a framework that a person starts.

import t from 'tap'
import { masterFromCommandLine } from '../../src/framework/process/command-line.ts'

const PROGRAM = { name: 'example', summary: 'An example.' }

t.test(
  'the master is named by the first argument, a flag or the environment, or is at the usual address',
  async t => {
    const { argv, env } = process
    t.teardown(() => Object.assign(process, { argv, env }))
    const out = t.capture(process.stdout, 'write', process.stdout.write.bind(process.stdout))
    const err = t.capture(process.stderr, 'write', () => true)
    t.capture(process, 'exit', (status => {
      throw new Error(`exit ${status}`)
    }) as typeof process.exit)
    const textOf = (written: typeof out) =>
      written()
        .map(({ args }) => args[0])
        .join('')
    /** The master, or how the process ends; and what is printed. */
    const master = (variables: NodeJS.ProcessEnv, ...words: readonly string[]) => {
      Object.assign(process, { argv: ['node', 'example', ...words], env: variables })
      out()
      err()
      let found: string
      try {
        found = masterFromCommandLine(PROGRAM)
      } catch (error) {
        found = (error as Error).message
      }
      return [found, textOf(out), textOf(err)]
    }
    const given = { MESOS_MASTER: 'env:1' }
    t.strictSame(master(given, 'first:1', 'other'), ['first:1', '', ''])
    t.strictSame(master(given, '--master=flag:1'), ['flag:1', '', ''])
    t.strictSame(master(given), ['env:1', '', ''])
    t.strictSame(master({}), [
      '127.0.0.1:5050',
      '',
      'example: trying the master at 127.0.0.1:5050. Pass another address as the first argument, or in MESOS_MASTER.\n',
    ])
    t.match(master({}, '--help'), ['exit 0', /^Usage: example .*\n\nAn example\.\n/, /^$/])
    for (const words of [['a:b:c'], ['--master=a:b:c'], ['--other']]) {
      t.match(master(given, ...words), ['exit 1', /^$/, /^example: .+\n$/s], words.join())
    }
  },
)
