// The systemd units and their environment files: they are valid, and name only commands and flags that exist.

import { spawnSync } from 'node:child_process'
import { readdirSync, readFileSync } from 'node:fs'
import t from 'tap'
import { agentFlags } from '../../src/agent/flags.ts'
import { parseFlags } from '../../src/base/flags.ts'
import { masterFlags } from '../../src/master/flags.ts'

const manifest = JSON.parse(readFileSync('package.json', 'utf8'))
const read = (name: string): string => readFileSync(`service/${name}`, 'utf8')

const SERVERS = { 'mesos-master': masterFlags, 'mesos-agent': agentFlags }

t.test('the package has a unit and an environment file for each server', async t => {
  t.ok(manifest.files.includes('service'))
  const files = Object.keys(SERVERS).flatMap(name => [`${name}.env`, `${name}.service`])
  t.strictSame(readdirSync('service').toSorted(), [...files, 'monitoring'].toSorted())
})

for (const [name, flags] of Object.entries(SERVERS)) {
  t.test(`the unit of ${name} starts a command that the package has`, async t => {
    const unit = read(`${name}.service`)
    t.match(unit, `ExecStart=/usr/bin/env ${name}\n`)
    t.ok(manifest.bin[name])
    t.match(unit, `EnvironmentFile=/etc/default/${name}\n`)
  })

  t.test(`the settings of ${name} are flags with allowed values`, async t => {
    const lines = read(`${name}.env`).match(/^#?MESOS_.*$/gm) ?? []
    const env: Record<string, string> = {}
    for (const line of lines) {
      const [, key, value] = /^#?(\w+)=(.*)$/.exec(line)!
      t.ok(key!.slice('MESOS_'.length).toLowerCase() in flags, key!)
      env[key!] = value!.replaceAll('"', '')
    }
    const parsed = parseFlags(flags, { argv: [], env, readFile: () => '' })
    t.strictSame(parsed.ok ? [] : parsed.errors, [])
  })
}

const hasAnalyze = spawnSync('systemd-analyze', ['--version']).status === 0

t.test(
  'systemd-analyze accepts the units',
  { skip: hasAnalyze ? false : 'systemd-analyze is not installed' },
  async t => {
    const units = Object.keys(SERVERS).map(name => `service/${name}.service`)
    const { stderr } = spawnSync('systemd-analyze', ['verify', ...units], { encoding: 'utf8' })
    t.strictSame(
      stderr.split('\n').filter(line => line.includes('mesos-')),
      [],
    )
  },
)

t.test('the manual explains each setting of the units', async t => {
  const page = readFileSync('docs/operating/systemd.md', 'utf8')
  for (const name of Object.keys(SERVERS)) {
    for (const [, setting] of read(`${name}.service`).matchAll(/^(\w+)=/gm)) {
      const isPlain = /^(Description|Wants|User|Group|EnvironmentFile|ExecStart|WantedBy)$/.test(
        setting!,
      )
      if (!isPlain) t.match(page, `${setting}=`)
    }
  }
})
