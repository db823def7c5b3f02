// A container that opens /dev/stdout or /dev/stderr erases nothing.

import { mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { LOGROTATE_LOGGER } from '../../../../src/agent/containers/logger/flags.ts'
import { until } from '../../containers.ts'
import { LAUNCHERS, startMachine } from '../launchers.ts'

const SCRIPT =
  'echo 1; echo 1 >&2; echo 2 >/dev/stdout; echo 2 | tee /dev/stderr >/dev/null; echo 3; echo 3 >&2'
const BOTH = ['1\n2\n3\n', '1\n2\n3\n']
const isRoot = process.getuid?.() === 0

for (const { name, flags, options } of LAUNCHERS) {
  for (const logger of ['sandbox', LOGROTATE_LOGGER]) {
    t.test(`${name}, ${logger}`, options, async t => {
      const machine = await startMachine(t, [...flags, `--container_logger=${logger}`])
      const { launch, read, sandboxOf } = machine
      const output = async (...[id, ...rest]: Parameters<typeof launch>): Promise<string[]> => {
        await (await launch(id, ...rest)).exited
        return [read(id), read(id, 'stderr')]
      }
      t.strictSame(await output('own', SCRIPT), BOTH)
      if (isRoot) {
        t.strictSame(await output('nobody', SCRIPT, { user: 'nobody' }), BOTH)
        const switched = `setpriv --reuid=65534 sh -c '${SCRIPT}'`
        t.strictSame(await output('switched', switched), BOTH, 'after a switch of the user')
      }

      const script = `echo 0; until [ -e go ]; do sleep 0.02; done; ${SCRIPT}`
      await launch('survivor', script, { survives: true })
      await until(() => read('survivor') === '0\n', 'it runs')
      const adopted = await machine.restart('survivor')
      writeFileSync(`${sandboxOf('survivor')}/go`, '')
      await adopted.exited
      t.equal(read('survivor'), '0\n1\n2\n3\n', 'across a restart of the agent')
      machine.processes.forget('survivor')
    })
  }
}

t.test('launches do not depend on the files of the log writer', async t => {
  const { launch, read, runtimeDir, token } = await startMachine(t, [])
  const logs = `${runtimeDir}/logs/${token}`
  await (await launch('first', 'true')).exited
  for (const name of readdirSync(logs)) rmSync(`${logs}/${name}`, { recursive: true })
  await (await launch('cleaned', SCRIPT)).exited
  t.equal(read('cleaned'), BOTH[0], 'removed FIFOs are created again')

  mkdirSync(`${logs}/containers/blocked`)
  await (await launch('blocked', 'echo direct; test -f /dev/stdout && echo file')).exited
  t.equal(read('blocked'), 'direct\nfile\n', 'without FIFOs the container gets the files')
})

t.test('containers survive a killed log writer, and lose no output', async t => {
  const { launch, read, runtimeDir, token, sandboxOf } = await startMachine(t, [])
  const scripts = { plain: '', reopened: 'exec >/dev/stdout 2>/dev/stderr;' }
  const wait = 'echo up; until [ -e go ]; do sleep 0.02; done; printf %200000s x'
  const ids = Object.keys(scripts)
  const launched = await Promise.all(
    Object.entries(scripts).map(([id, script]) => launch(id, script + wait)),
  )
  await until(() => ids.every(id => read(id) === 'up\n'), 'they run')
  const writer = Number.parseInt(readFileSync(`${runtimeDir}/logs/${token}/writer`, 'utf8'), 10)
  process.kill(writer, 'SIGKILL')
  for (const id of ids) writeFileSync(`${sandboxOf(id)}/go`, '')
  t.strictSame(await Promise.all(launched.map(({ exited }) => exited)), [0, 0])
  await until(() => ids.every(id => read(id).length === 200_003), 'all output is written')
})
