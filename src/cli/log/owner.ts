// Masters often run under an account of their own, and people repair their logs as root.

import { existsSync, lchownSync, readdirSync, statSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'

/**
 * Runs `work`, which writes into `directory`. When run as root, it then gives all files there to the directory's previous owner, or to the
 * owner of its parent if the directory was missing. So a master that runs as that user can still use the log.
 */
export async function preservingOwner<T>(directory: string, work: () => Promise<T>): Promise<T> {
  const path = resolve(directory)
  const before = existsSync(path) ? path : dirname(path)
  const owner = process.getuid?.() === 0 && existsSync(before) ? statSync(before) : undefined
  const result = await work()
  if (owner) {
    const entries = readdirSync(path, { recursive: true, encoding: 'utf8' })
    for (const entry of ['', ...entries]) lchownSync(join(path, entry), owner.uid, owner.gid)
  }
  return result
}
