// The exact help text of a command.

import t from 'tap'
import { defineFlags, flag } from '../../src/base/flags.ts'
import { type CommandHelp, describeFlags, helpText } from '../../src/base/flags-help.ts'

const flags = defineFlags({
  follow: flag.boolean({ help: 'Go on with what comes.' }),
  lines: flag.integer({ default: 10, aliases: ['count', 'n'], help: 'Number of lines.' }),
  color: flag.choice(['always', 'never'], { bare: 'always', help: 'Whether to use colors.' }),
  prefix: flag.string({ default: '', group: 'Looks', help: 'Text before each line.' }),
  master: flag.string({ required: true, deprecated: 'use the argument.', help: 'Its address.' }),
})

const help: CommandHelp = {
  name: 'tail',
  summary: 'Shows the end of a file.',
  flags,
  short: { f: 'follow', n: 'lines', c: 'lines' },
  positionals: [
    { name: 'file', help: 'Its path.', required: true },
    { name: 'more', help: 'Other paths.', required: true, rest: true },
  ],
  examples: ['tail -f log', 'tail log'],
}

const END = `
General
  --help
  --version

Write flags as --name=value or --name value, and boolean flags as --name or --no-name. The
environment variable shown also sets a flag; the command line takes precedence. The value
file:///path is replaced by the content of that file. Durations are written like 10ms, 15secs,
1.5mins, 2hrs, 1days, 2weeks; sizes like 512KB, 10MB, 2GB.
`

t.test('--help prints usage, arguments, flags and examples', async t => {
  t.equal(
    helpText(help),
    `Usage: tail [flags] <file> <more>...

Shows the end of a file.

Arguments
  <file>
      Its path.
  <more>
      Other paths.

Flags
  -f, --[no-]follow
      Go on with what comes.
      [boolean; default false; MESOS_FOLLOW]
  -n, -c, --lines=N
      Number of lines.
      [integer; default 10; MESOS_LINES; formerly --count, --n]
  --color[=always|never]
      Whether to use colors.
      [choice; MESOS_COLOR]
  --master=TEXT
      Its address. Deprecated: use the argument.
      [string; required; MESOS_MASTER]

Looks
  --prefix=TEXT
      Text before each line.
      [string; default ''; MESOS_PREFIX]
${END}
Examples
  tail -f log
  tail log
`,
  )
})

t.test('a command without arguments and examples has no headings for them', async t => {
  const only = defineFlags({ x: flag.string({ help: 'A text.' }) })
  t.equal(
    helpText({ name: 'x', summary: 'Does it.', flags: only }),
    `Usage: x [flags]

Does it.

Flags
  --x=TEXT
      A text.
      [string; MESOS_X]
${END}`,
  )
})

t.test('lines are wrapped at 100 columns', async t => {
  const wrapped = (text: string) => {
    const lines = helpText({ ...help, summary: text }).split('\n')
    return lines.slice(2, lines.indexOf('', 2))
  }
  const half = 'x'.repeat(50)
  t.strictSame(wrapped(`${half} ${half.slice(1)}`), [`${half} ${half.slice(1)}`])
  t.strictSame(wrapped(`${half} ${half}`), [half, half])
  t.strictSame(wrapped('x'.repeat(101)), ['x'.repeat(101)], 'a word is never broken')
  t.strictSame(wrapped('a\n  b'), ['a b'])
})

t.test('describeFlags returns the same facts as data', async t => {
  t.strictSame(describeFlags(flags).slice(1), [
    {
      name: 'lines',
      type: 'integer',
      usage: '--lines=N',
      default: '10',
      required: false,
      env: 'MESOS_LINES',
      help: 'Number of lines.',
      group: 'Flags',
      aliases: ['count', 'n'],
    },
    {
      name: 'color',
      type: 'choice',
      usage: '--color[=always|never]',
      required: false,
      env: 'MESOS_COLOR',
      help: 'Whether to use colors.',
      group: 'Flags',
      aliases: [],
    },
    {
      name: 'prefix',
      type: 'string',
      usage: '--prefix=TEXT',
      default: '',
      required: false,
      env: 'MESOS_PREFIX',
      help: 'Text before each line.',
      group: 'Looks',
      aliases: [],
    },
    {
      name: 'master',
      type: 'string',
      usage: '--master=TEXT',
      required: true,
      env: 'MESOS_MASTER',
      help: 'Its address.',
      group: 'Flags',
      aliases: [],
      deprecated: 'use the argument.',
    },
  ])
})
