// A real cluster with one running task, where changes require operator credentials.

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { Batch } from '../cluster/batch.ts'
import { type Command, RealCluster, until } from '../process/real-cluster.ts'

/** Credentials that no master accepts. Without any, the whole Chromium would wait for a person to type some. */
export const WRONG_CREDENTIALS = { username: 'nobody', password: 'wrong' }

export interface AuthenticatedCluster {
  readonly address: string
  readonly master: Command
  readonly agent: Command
  /** The scheduler of the task. */
  readonly scheduler: Batch
  /** An operator's name and password, for a browser. */
  readonly httpCredentials: { readonly username: string; readonly password: string }
}

/** Stops the cluster when `body` has ended. */
export async function withAuthenticatedCluster(
  t: Test,
  body: (cluster: AuthenticatedCluster) => Promise<void>,
): Promise<void> {
  const cluster = new RealCluster()
  try {
    const file = join(cluster.dir, 'credentials')
    writeFileSync(file, '{"credentials":[{"principal":"ops","secret":"sesame"}]}')
    await cluster.startMaster(['--authenticate_http_readwrite', `--credentials=${file}`])
    // A shell reads the settings of its user, and those may start many programs.
    const variables = JSON.stringify({ HOME: cluster.dir })
    const agent = await cluster.startAgent(
      undefined,
      `--executor_environment_variables=${variables}`,
    )
    const scheduler = new Batch(['sleep 1000'], { name: 'shop' }, { master: cluster.address })
    await cluster.run(scheduler)
    await until(() => scheduler.count('TASK_RUNNING') === 1, 'the task runs')
    const { address, master } = cluster
    const httpCredentials = { username: 'ops', password: 'sesame' }
    await body({ address, master, agent, scheduler, httpCredentials })
  } finally {
    t.same(await cluster.stop(), [], 'no process is left behind')
  }
}
