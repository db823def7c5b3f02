// Tokens: all agents of one work directory, one after the other, have the same token. They use it to find each other's containers in the
// runtime directory, which agents of other work directories may share.

import { randomBytes } from 'node:crypto'
import { readFileSync, renameSync, writeFileSync } from 'node:fs'
import { dirname } from 'node:path'
import { makeDirectories } from '../../machine/disk/make-directories.ts'
import { metaDir } from '../../machine/disk/meta-paths.ts'

/** 24 hexadecimal digits. */
export const newToken = (): string => randomBytes(12).toString('hex')
export const isToken = (text: string): boolean => /^[0-9a-f]{24}$/.test(text)

/**
 * The token of a work directory, which is created if there is none. An agent whose work directory lost its token does not find the
 * containers of the previous agents; the guard ends these.
 *
 * A token belongs to one runtime directory. If the runtime directory has changed, a new token is made: this work directory may be a copy of
 * one whose agent still runs, and with that agent's token this guard would kill that agent's containers.
 */
export function runtimeToken(workDir: string, runtimeDir: string): string {
  const path = `${metaDir(workDir)}/runtime_token`
  const placePath = `${metaDir(workDir)}/runtime_dir`
  const place = read(placePath)
  const known = read(path)
  const isOurs = place === undefined || place === runtimeDir
  const token = isOurs && known !== undefined && isToken(known) ? known : newToken()
  if (token !== known) replace(path, token)
  // Written last: if the agent dies before this, the next agent process makes a new token again.
  if (place !== runtimeDir) replace(placePath, runtimeDir)
  return token
}

/** The file's text; undefined if it is missing, as it is for the first agent of a work directory. */
function read(path: string): string | undefined {
  try {
    return readFileSync(path, 'utf8').trim()
  } catch {
    return undefined
  }
}

function replace(path: string, text: string): void {
  makeDirectories(dirname(path))
  writeFileSync(`${path}.new`, `${text}\n`)
  renameSync(`${path}.new`, path)
}
