// Generates docs/reference/commands.md and flags.md from the definitions of commands and flags.

import { describeFlags, type FlagRow } from '../../src/base/flags-help.ts'
import type { Flags, Positional } from '../../src/base/flags.ts'
import { clientFlags } from '../../src/cli/client/client-flags.ts'
import { jobsFlags, servicesFlags } from '../../src/cli/client/scheduler.ts'
import { localCommand } from '../../src/cli/cluster/local.ts'
import { TOPICS } from '../../src/cli/commands.ts'
import { executeCommand } from '../../src/cli/execute/execute.ts'
import { agentCommand } from '../../src/cli/servers/agent.ts'
import { chronosCommand } from '../../src/cli/servers/chronos.ts'
import { marathonCommand } from '../../src/cli/servers/marathon.ts'
import { masterCommand } from '../../src/cli/servers/master.ts'
import { dnsCommand } from '../../src/cli/servers/dns.ts'
import { yesFlag } from '../../src/cli/shell/confirm.ts'
import type { AnyCommand } from '../../src/cli/shell/main.ts'
import { jsonFlag } from '../../src/cli/shell/output.ts'
import { LOG_COMMANDS } from './log/subcommands.ts'

export const REGENERATE = 'npm run reference'

const NOTICE = `<!-- Generated from the definitions in src by \`${REGENERATE}\`. Do not edit. -->`

const SYNTAX = `Write a flag as \`--name=value\` or \`--name value\`, and a boolean as \`--name\` or \`--no-name\`. The
environment variable \`MESOS_NAME\` sets \`--name\` too; the command line takes precedence. The value
\`file:///path\` stands for the content of that file. Durations are written like \`10ms\`, \`15secs\`,
\`1.5mins\`, \`2hrs\`, \`1days\` or \`2weeks\`, and sizes like \`512KB\`, \`10MB\` or \`2GB\`.`

/** Flags that many commands share are described once. */
const COMMON: Flags = { ...clientFlags, ...servicesFlags, ...jobsFlags, ...jsonFlag, ...yesFlag }

const code = (text: string): string => `\`${text}\``

/** Help texts are plain text, so characters that Markdown would interpret are escaped. */
const plain = (text: string): string => text.replaceAll(/[\\*<[`]|(?<!\w)_/g, String.raw`\$&`)

const link = (title: string): string => `[${code(title)}](#${title.replaceAll(' ', '-')})`

function table(head: readonly string[], rows: readonly (readonly string[])[]): string {
  if (rows.length === 0) return ''
  return [head, head.map(() => '---'), ...rows]
    .map(cells => `| ${cells.map(cell => cell.replaceAll('|', String.raw`\|`)).join(' | ')} |`)
    .join('\n')
}

const blocks = (...parts: readonly string[]): string => parts.filter(Boolean).join('\n\n')

function defaultCell({ name, required, default: value }: FlagRow, flags: Flags): string {
  if (required) return 'required'
  if (value === undefined) return ''
  return flags[name]!.defaultText === undefined ? code(value || "''") : plain(value)
}

function flagTable(rows: readonly FlagRow[], command: Pick<AnyCommand, 'flags' | 'short'>): string {
  const { flags, short = {} } = command
  const cells = rows.map(row => {
    const letters = Object.keys(short).filter(letter => short[letter] === row.name)
    const help = [
      plain(row.help),
      ...row.aliases.map(alias => `Also ${code(`--${alias}`)}.`),
      ...(row.deprecated === undefined ? [] : [`Deprecated: ${plain(row.deprecated)}`]),
    ]
    const usage = [...letters.map(letter => `-${letter}`), row.usage].map(code).join(', ')
    return [usage, defaultCell(row, flags), help.join(' ')]
  })
  return table(['Flag', 'Default', 'Description'], cells)
}

function usageOf({ name, rest, required }: Positional): string {
  const text = rest && !name.includes('…') ? `${name}…` : name
  return required ? text : `[${text}]`
}

const examplesOf = ({ examples = [] }: AnyCommand): string =>
  examples.length === 0 ? '' : ['```sh', ...examples, '```'].join('\n')

function commandSection(name: string, command: AnyCommand): string {
  const { summary, flags, positionals = [] } = command
  const rows = describeFlags(flags)
  const common = rows.filter(row => flags[row.name] === COMMON[row.name])
  const names = common.map(row => code(`--${row.name}`)).join(', ')
  return blocks(
    `### ${name}`,
    code([name, '[flags]', ...positionals.map(usageOf)].join(' ')),
    plain(summary),
    positionals.map(each => `- ${code(each.name)}: ${plain(each.help)}`).join('\n'),
    flagTable(
      rows.filter(row => !common.includes(row)),
      command,
    ),
    names && `Common flags: ${names}.`,
    examplesOf(command),
  )
}

async function commandsPage(): Promise<string> {
  const sections: string[] = []
  const documented = new Set<AnyCommand>()
  for (const [topic, entries] of Object.entries(TOPICS)) {
    const index: string[][] = []
    const commands: string[] = []
    for (const [words, { summary, load }] of Object.entries(entries)) {
      const [name, command] = [`mesos ${words}`, await load()]
      const isAlias = documented.has(command)
      documented.add(command)
      index.push([isAlias ? code(name) : link(name), plain(summary)])
      if (!isAlias) commands.push(commandSection(name, command))
    }
    sections.push(`## ${topic}`, table(['Command', 'Description'], index), ...commands)
  }
  return blocks(
    '# Command reference',
    NOTICE,
    'The commands of `mesos`, `mesos-execute` and `mesos-log`. The daemons are in [flags.md](flags.md).',
    SYNTAX,
    '## Common flags',
    flagTable(describeFlags(COMMON), { flags: COMMON }),
    ...sections,
    '## Other executables',
    ...[executeCommand, ...LOG_COMMANDS].map(command => commandSection(command.name, command)),
  )
}

/** Flags of the program that this daemon replaces, grouped by their effect and its reason. */
function foreignTable({ foreign }: AnyCommand): string {
  const groups = new Map<string, { names: string[]; cells: string[] }>()
  for (const [name, { isRefused, why }] of foreign ?? []) {
    const effect = isRefused ? 'refused' : 'ignored'
    const key = `${effect} ${why}`
    if (!groups.has(key)) groups.set(key, { names: [], cells: [effect, plain(why)] })
    groups.get(key)!.names.push(code(`--${name}`))
  }
  const rows = [...groups.values()].map(({ names, cells }) => [names.join(', '), ...cells])
  return table(['Flags', 'Effect', 'Reason'], rows)
}

function daemonSection(command: AnyCommand): string {
  const { name, summary, flags, environmentPrefix: prefix } = command
  const rows = describeFlags(flags)
  const groups = [...new Set(rows.map(row => row.group))].flatMap(group => [
    `### ${group}`,
    flagTable(
      rows.filter(row => row.group === group),
      command,
    ),
  ])
  const foreign = foreignTable(command)
  return blocks(
    `## ${name}`,
    plain(summary),
    prefix === undefined ? '' : `Environment variables may also begin with ${code(prefix)}.`,
    examplesOf(command),
    ...groups,
    foreign && `### Unsupported flags\n\n${foreign}`,
  )
}

function flagsPage(): string {
  const daemons: readonly AnyCommand[] = [
    masterCommand,
    agentCommand,
    marathonCommand,
    chronosCommand,
    dnsCommand,
    localCommand,
  ]
  return blocks(
    '# Flag reference',
    NOTICE,
    `The flags of the daemons: ${daemons.map(({ name }) => link(name)).join(', ')}.
Client commands are in [commands.md](commands.md).`,
    SYNTAX,
    ...daemons.map(daemonSection),
  )
}

/** The content of each page, by its path from the repository root. */
export const referencePages = async (): Promise<Record<string, string>> => ({
  'docs/reference/commands.md': `${await commandsPage()}\n`,
  'docs/reference/flags.md': `${flagsPage()}\n`,
})
