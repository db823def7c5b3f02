// The tokens of executors that a previous agent process started. The tokens were derived from the cluster's secret of that time, and stay valid
// while these executors live, even if the secret changes. The agent reads the tokens before it listens, since such executors try to reach
// it all the time.

import { deriveToken, executorPrincipal } from '../../actors/trust/shared-secret.ts'
import { checked } from '../../base/checked.ts'
import { messageOf } from '../../base/errors.ts'
import type { CheckpointDisk } from '../machine/disk/checkpoint-disk.ts'
import {
  EXECUTOR_INFO,
  EXECUTOR_TOKENS,
  frameworkDir,
  frameworksDir,
  metaLatestLink,
} from '../machine/disk/meta-paths.ts'
import { ExecutorRecord, TokenRecord } from './records.ts'
import { fromOneLine, toLine } from './lines.ts'

export interface RecoverTokensOptions {
  readonly disk: Pick<CheckpointDisk, 'list' | 'read' | 'readLink' | 'write'>
  readonly workDir: string
  /** The secrets that the agent knows. Older agents checkpointed no tokens, and derived them from one of these secrets. */
  readonly secrets: readonly string[]
  /** Gets a sentence for the operator about each executor whose tokens cannot be recovered. */
  readonly warn: (text: string) => void
}

/** Resolves to the tokens of each principal. A file that cannot be read is skipped, so its executor cannot prove who it is. */
export async function recoverTokens({
  disk,
  workDir,
  secrets,
  warn,
}: RecoverTokensOptions): Promise<ReadonlyMap<string, readonly string[]>> {
  const tokens = new Map<string, readonly string[]>()
  const agentId = await disk.readLink(metaLatestLink(workDir))
  if (agentId === undefined) return tokens
  const frameworks = frameworksDir(workDir, agentId)
  for (const frameworkId of await disk.list(frameworks)) {
    const executors = `${frameworkDir(frameworks, frameworkId)}/executors`
    for (const executorId of await disk.list(executors)) {
      const principal = executorPrincipal(frameworkId, executorId)
      for (const run of await disk.list(`${executors}/${executorId}/runs`)) {
        const found = await tokensOf(`${executors}/${executorId}/runs/${run}`, principal)
        tokens.set(principal, [...(tokens.get(principal) ?? []), ...found])
      }
    }
  }
  return tokens

  async function tokensOf(run: string, principal: string): Promise<readonly string[]> {
    try {
      const written = await disk.read(`${run}/${EXECUTOR_TOKENS}`)
      if (written !== undefined) return checked(TokenRecord, fromOneLine(written)).tokens
      if (secrets.length === 0) return []
      const info = await disk.read(`${run}/${EXECUTOR_INFO}`)
      if (info === undefined || checked(ExecutorRecord, fromOneLine(info)).kind !== 'custom')
        return []
      const made = secrets.map(secret => deriveToken(secret, principal))
      await disk.write(`${run}/${EXECUTOR_TOKENS}`, toLine({ tokens: made }))
      return made
    } catch (error) {
      warn(
        `The token of the executor in ${run} cannot be recovered: ${messageOf(error)}. The executor may be refused when it reconnects; its tasks are then lost.`,
      )
      return []
    }
  }
}
