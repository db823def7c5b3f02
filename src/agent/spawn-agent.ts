// Spawns an agent's actors. start.ts uses it on a real host, the simulator and tests on a virtual
// one.

import { text } from '../actors/http.ts'
import type { Metrics } from '../actors/metrics.ts'
import type { Pid } from '../actors/pid.ts'
import type { Runtime } from '../actors/runtime/runtime.ts'
import { Agent } from './agent.ts'
import { FILES_ID, FilesActor } from './api/files.ts'
import { Checkpoints } from './checkpoint/checkpoints.ts'
import { PastTasks } from './checkpoint/past-tasks.ts'
import type { AgentSetup } from './context.ts'
import { noVolumeFiles } from './machine/disk/volume-files.ts'
import { recoverAgent, type RecoverAgentOptions } from './recover-agent.ts'
import { recoverStored, recoverVolumes, coverReservations } from './recover-stored.ts'

/** The id of the agent's actor, which also answers requests for paths that name no actor; as in Mesos. */
const AGENT_ID = 'slave(1)'

/** The response until recovery is complete. Then the agent's own routes take over. */
const RECOVERING = text(503, 'Agent has not finished recovery')
const ROUTES_AFTER_RECOVERY = ['/state', '/api/v1', '/api/v1/executor']

const agents = new WeakMap<Runtime, Agent>()

/**
 * Starts an agent on a listening runtime: the actors `slave(1)`, `task-status-update-manager(1)` and `files`. The agent recovers the
 * previous agent process's state, and registers with the master by itself, for as long as that takes. Resolves with its pid; undefined if it was
 * only to clean up. Rejects as `recoverAgent` does.
 */
export async function spawnAgent(
  runtime: Runtime,
  setup: AgentSetup,
  recovery: RecoverAgentOptions,
): Promise<Pid | undefined> {
  const { clock, log } = runtime
  for (const path of ROUTES_AFTER_RECOVERY) {
    runtime.provide(path, RECOVERING)
    runtime.provide(`/${AGENT_ID}${path}`, RECOVERING)
  }
  const startedMs = clock.now()
  const { disk, bootId } = recovery
  const { volumes = noVolumeFiles } = setup
  const stored = await recoverStored(disk, setup.workDir)
  const resources = coverReservations(setup, stored?.resources ?? [], log)
  const recovered = await recoverAgent({ ...setup, resources }, log, recovery)
  if (recovery.cleanup) return undefined
  const removing = stored && (await recoverVolumes(stored, volumes, log))
  const checkpoints = new Checkpoints({ disk, workDir: setup.workDir, bootId, clock, log })
  const files = new FilesActor(setup.files)
  runtime.spawn(files, FILES_ID)
  if (setup.logFile !== undefined) files.attach(setup.logFile, '/slave/log')
  const measures = [
    ...(setup.measures ?? []),
    (metrics: Pick<Metrics, 'gauge'>) => {
      const tookSecs = (clock.now() - startedMs) / 1000
      metrics.gauge(
        'slave/recovery_time_secs',
        () => tookSecs,
        'Time that the agent took to recover its state at startup.',
      )
    },
  ]
  const options = {
    ...setup,
    resources,
    measures,
    checkpoints,
    past: new PastTasks({ disk, workDir: setup.workDir, clock, log }),
    volumes,
    ...(recovered && { recovered }),
    ...(stored && removing && { stored: { ...stored, removing } }),
  }
  const agent = new Agent(options, files, {
    logLevel: runtime.builtins.logLevel,
    metrics: timeoutMs => runtime.metrics.snapshot(clock, timeoutMs),
  })
  agents.set(runtime, agent)
  runtime.delegate = AGENT_ID
  return runtime.spawn(agent, AGENT_ID)
}

/**
 * Shuts down the agent permanently, as SIGUSR1 does in Mesos: it unregisters and kills all its
 * tasks.
 */
export async function unregisterAgent(runtime: Runtime, reason: string): Promise<void> {
  const agent = agents.get(runtime)
  if (!agent) return
  agent.unregister(reason)
  await runtime.wait(agent.self)
}
