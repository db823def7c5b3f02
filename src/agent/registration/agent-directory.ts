// Where an agent that has an id keeps its sandboxes, and where the next agent process finds that id.

import { messageOf } from '../../base/errors.ts'
import type { AgentContext } from '../context.ts'
import { agentDir, latestAgentLink } from '../machine/disk/paths.ts'

const DIRECTORY_MODE = 0o755

/**
 * Never rejects. If the directory cannot be made, it may still be made later, with a task's sandbox; if the checkpoint cannot be written,
 * each task that needs it fails and says so.
 */
export async function makeAgentDirectory({ log, options, state }: AgentContext): Promise<void> {
  const { files, workDir, checkpoints } = options
  const id = state.agentId!
  const failed =
    (what: string) =>
    (error: unknown): void =>
      log.error({ error: messageOf(error) }, `failed to create ${what} in ${workDir}`)
  const made = files
    .makeDirectory(agentDir(workDir, id), DIRECTORY_MODE)
    .then(() => files.linkLatest(latestAgentLink(workDir), id))
  await Promise.all([
    made.catch(failed("the agent's directory")),
    checkpoints.agent(state.info).catch(failed("the agent's checkpoint")),
  ])
}
