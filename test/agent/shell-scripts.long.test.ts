// Runs shellcheck over the shell scripts that the agent holds in strings. Most of them run as root.

import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import ts from 'typescript'
import { GUARD } from '../../src/agent/containers/guard/guard-script.ts'
import {
  enterCommand,
  initCommand,
} from '../../src/agent/containers/launchers/linux/init-script.ts'
import type { MountArgs } from '../../src/agent/containers/launchers/linux/mount-order.ts'
import { lateMount } from '../../src/agent/containers/launchers/linux/mount-script.ts'
import { linuxPrograms } from '../../src/agent/containers/launchers/linux/programs.ts'
import { posixScripts } from '../../src/agent/containers/launchers/posix/posix-script.ts'
import { inTerminal } from '../../src/agent/containers/launchers/terminal.ts'
import { emptyPlan, type LaunchPlan } from '../../src/agent/containers/spec/launch-plan.ts'
import {
  CGROUP_FUNCTIONS,
  DESCRIBE_HIERARCHY,
} from '../../src/agent/machine/cgroups/cgroup-script.ts'
import { resetInheritedScript } from '../../src/agent/machine/processes/own-process.ts'
import { whyMissing } from '../process/debian.ts'

const hasShellcheck = (): boolean => spawnSync('shellcheck', ['--version']).status === 0
const skip = whyMissing('shellcheck', ['shellcheck'], hasShellcheck) ?? false

type Script = readonly [name: string, text: string, shell?: 'bash']

/** shellcheck's findings, one per line. Its dialect `dash` is POSIX plus what every /bin/sh has. */
function findings([name, text, shell]: Script): string {
  const args = [`--shell=${shell ?? 'dash'}`, '--format=gcc', '--norc', '-']
  const { stdout, stderr } = spawnSync('shellcheck', args, { input: text, encoding: 'utf8' })
  const lines = text.split('\n')
  return (stdout + stderr).replaceAll(
    /^-:(\d+):.*$/gm,
    (finding, line: string) => `${name}${finding.slice(1)}\n  ${lines[Number(line) - 1]}`,
  )
}

/** The scripts that functions assemble, in all their variants. */
function assembledScripts(): Script[] {
  const programs = linuxPrograms()
  const owner = { uid: 1, gid: 1, groups: [] }
  const mount: MountArgs = ['bind', '/a', '', '/b', '/c', '', '']
  const toolbox = {
    directory: '/dev',
    networkFiles: [],
    command: () => ['/x'],
    inTerminal: () => [],
  }
  const root = { path: '/root', sandbox: '/box', toolbox }
  const scriptIn = (command: readonly string[]): string => command[command.indexOf('-c') + 1]!
  const init = (more: Partial<LaunchPlan>, mounts: MountArgs[], isDirect = false): string => {
    const paths = { sandbox: '/box', statusPath: '/status', leasePath: '/lease', joinFiles: [] }
    const plan = { ...emptyPlan(), ...more }
    return scriptIn(
      initCommand({ programs, plan, isDirect, mounts, front: [], argv: [], ...paths }),
    )
  }
  const posix = posixScripts(resetInheritedScript())
  const terminal = { size: { rows: 1, columns: 1 }, uid: 1, noted: '/terminal' }
  return [
    ['guard', GUARD],
    ['cgroup shell', CGROUP_FUNCTIONS],
    ['cgroup hierarchy', DESCRIBE_HIERARCHY],
    ['direct init', init({}, [], true)],
    ['init with mounts', init({}, [mount])],
    ['init in an image', init({ root, owner, namespaces: new Set(['pid']) }, [mount])],
    ['exec', scriptIn(enterCommand({ nsenter: '', pid: 1, plan: emptyPlan(), joinFiles: [] }))],
    ['late mount', scriptIn(lateMount(mount, owner, programs))],
    ['terminal', scriptIn(inTerminal(['true'], terminal))],
    ['posix exec', posix.exec],
    ['posix exec with argv0', posix.execWithName, 'bash'],
    ['posix supervisor', posix.supervise],
  ]
}

/** The literals and constants of a file that follow a `'-c'`. Substitutions become a plain word. */
function literalScripts(path: string): Script[] {
  const file = ts.createSourceFile(path, readFileSync(path, 'utf8'), ts.ScriptTarget.Latest)
  const constants = file.statements
    .filter(statement => ts.isVariableStatement(statement))
    .flatMap(({ declarationList }) => declarationList.declarations)
  const textOf = (node: ts.Node | undefined): string | undefined => {
    if (!node || ts.isStringLiteralLike(node)) return node?.text
    if (ts.isTemplateExpression(node)) {
      return [node.head, ...node.templateSpans.map(span => span.literal)]
        .map(part => part.text)
        .join('word')
    }
    if (!ts.isIdentifier(node)) return undefined
    return textOf(constants.find(({ name }) => name.getText(file) === node.text)?.initializer)
  }
  const scripts: Script[] = []
  const visit = (node: ts.Node): void => {
    const words = ts.isArrayLiteralExpression(node)
      ? node.elements
      : ts.isCallExpression(node)
        ? node.arguments
        : []
    const at = words.findIndex(word => textOf(word) === '-c')
    const [text, name] = at === -1 ? [] : words.slice(at + 1).map(textOf)
    if (text !== undefined) scripts.push(name === 'bash' ? [path, text, name] : [path, text])
    ts.forEachChild(node, visit)
  }
  visit(file)
  return scripts
}

t.test("shellcheck finds nothing in the agent's scripts", { skip }, async t => {
  t.match(findings(['example', 'rm $1']), /SC2086/)
  const literals = readdirSync('src/agent', { recursive: true, encoding: 'utf8' })
    .filter(name => name.endsWith('.ts'))
    .flatMap(name => literalScripts(`src/agent/${name}`))
  t.ok(literals.length >= 8, `${literals.length} scripts are found in the sources`)
  for (const script of [...assembledScripts(), ...literals])
    t.equal(findings(script), '', script[0])
})
