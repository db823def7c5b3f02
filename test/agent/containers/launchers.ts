// Real containers under each launcher, with agents that can be replaced.

import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import type { Test } from 'tap'
import { newToken } from '../../../src/agent/containers/guard/runtime-token.ts'
import type { LaunchSpec } from '../../../src/agent/containers/spec/processes.ts'
import { nextContainerizer, scriptSpec, skip } from '../containers.ts'

export const LAUNCHERS = [
  { name: 'posix', flags: [], options: {} },
  { name: 'linux', flags: ['--launcher=linux'], options: skip },
  {
    name: 'linux, pid namespace',
    flags: ['--launcher=linux', '--isolation=namespaces/pid'],
    options: skip,
  },
] as const

let count = 0

export async function startMachine(t: Test, given: readonly string[]) {
  const top = mkdtempSync(`${tmpdir()}/mesos-test-`)
  chmodSync(top, 0o755)
  const runtimeDir = `${top}/run`
  const token = newToken()
  const isLinux = given.includes('--launcher=linux')
  const flags = isLinux ? [...given, `--cgroups_root=mesos_each_${process.pid}_${++count}`] : given
  const start = () => nextContainerizer({ runtimeDir, token, recoveryTimeoutMs: 60_000 }, ...flags)
  const sandboxOf = (id: string): string => `${top}/${id}`
  const machine = {
    runtimeDir,
    token,
    sandboxOf,
    processes: await start(),
    launch: (id: string, script: string, more: Partial<LaunchSpec> = {}) => {
      mkdirSync(sandboxOf(id), { recursive: true })
      return machine.processes.launch({ ...scriptSpec(sandboxOf(id), id, script), ...more })
    },
    read: (id: string, file = 'stdout'): string => {
      const path = `${sandboxOf(id)}/${file}`
      return existsSync(path) ? readFileSync(path, 'utf8') : ''
    },
    /** Replaces the agent, and adopts a container. */
    restart: async (containerId: string) => {
      await machine.processes.close()
      machine.processes = await start()
      const found = await machine.processes.recover([{ containerId, cwd: sandboxOf(containerId) }])
      return found.get(containerId)!
    },
  }
  t.teardown(async () => {
    await machine.processes.close()
    rmSync(top, { recursive: true, maxRetries: 5 })
  })
  return machine
}
