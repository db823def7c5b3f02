// Whether the master and an agent that has what it needs accept the task of an app.

import { ISOLATORS } from '../../../src/agent/containers/spec/isolation.ts'
import { whyRefused } from '../../../src/agent/tasks/refusals.ts'
import { validateTask } from '../../../src/master/validation/task.ts'
import { Resources } from '../../../src/resources/resources.ts'
import type { ReadOptions } from '../../../src/services/definition/options.ts'
import { readApp } from '../../../src/services/definition/read.ts'
import { appWith, offerOf, Round, spaceOf, taskOf } from './fixtures.ts'

const LARGE = 'cpus:99;mem:99999;disk:999999;ports:[1-65535]'

/** `verdict`: the master's. `refusal`: the agent's, if it has one. */
export function acceptance(json: unknown, options: Partial<ReadOptions> = {}) {
  const { app } = readApp(json, { role: '*', ...options })
  const { version, versionInfo } = appWith()
  const { role } = app
  const resources = app.gpus > 0 ? `${LARGE};gpus:${app.gpus}` : LARGE
  const { resources: plain = [] } = offerOf('h1', { role, resources })
  const mounted = {
    name: 'disk',
    type: 'SCALAR' as const,
    scalar: { value: 600_000 },
    allocation_info: { role },
    disk: { source: { type: 'MOUNT' as const, mount: { root: '/mnt/ssd-1' } } },
  }
  const space = spaceOf('h1', { role, more: { resources: [...plain, mounted] } })
  const anywhere = { constraints: [], acceptedResourceRoles: ['*'] }
  const task = taskOf(new Round().place({ ...app, version, versionInfo, ...anywhere }, space))
  const used = [...(task.resources ?? []), ...(task.executor?.resources ?? [])]
  const verdict = validateTask(task, {
    frameworkId: 'F',
    agentId: 'S-h1',
    role,
    available: Resources.of(used).unallocate(),
    isLent: () => false,
    task: () => undefined,
    executor: () => undefined,
  })
  const agent = {
    user: 'root',
    switchUser: true,
    isolation: new Set(ISOLATORS),
    containerizers: new Set(['docker', 'mesos'] as const),
  }
  const framework = { user: 'root', name: 'marathon', id: { value: 'F' } }
  const refusal = whyRefused(task, { framework, agent })
  return { verdict, refusal }
}
