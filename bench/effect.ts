// `@effect/cluster` as a baseline: two processes of `bench/programs/effect-cluster.mjs`, connected by a socket.
//
// The package is no dependency of this project. It is installed below `build/` when it is measured for the first time.

import { execFileSync } from 'node:child_process'
import { copyFileSync, existsSync, mkdirSync, rmSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { freePorts } from './ports.ts'
import { type Commands, Program } from './program.ts'
import type { Scope } from './scope.ts'

/** All that the cluster imports, each in the version that was measured. */
const PACKAGES = [
  '@effect/cluster@0.60.2',
  '@effect/platform@0.97.2',
  '@effect/platform-node@0.108.2',
  '@effect/rpc@0.76.2',
  '@effect/sql@0.52.1',
  '@effect/workflow@0.19.1',
  'effect@3.22.6',
]
const SOURCE = 'bench/programs/effect-cluster.mjs'
const FOLDER = resolve('build/baselines/effect-cluster-0.60.2')
const INSTALL_LIMIT_MS = 180_000

/** Why `@effect/cluster` cannot be measured on this machine; undefined if it can. Installs it if it is not there. */
export function effectMissing(): string | undefined {
  const installed = join(FOLDER, 'installed')
  if (existsSync(installed)) return undefined
  mkdirSync(FOLDER, { recursive: true })
  const options = ['--no-save', '--ignore-scripts', '--no-audit', '--no-fund', '--prefix', FOLDER]
  try {
    execFileSync('npm', ['install', ...options, ...PACKAGES], {
      stdio: ['ignore', 'ignore', 'pipe'],
      timeout: INSTALL_LIMIT_MS,
    })
    mkdirSync(installed)
    return undefined
  } catch {
    rmSync(FOLDER, { recursive: true, force: true })
    return `npm could not install ${PACKAGES[0]}; 'npm install --no-save ${PACKAGES[0]}' in an empty folder says why`
  }
}

export interface EffectProgram extends Commands {
  readonly serve: (at: { port: number }) => void
  readonly connect: (to: { port: number }) => void
  readonly send: (work: { count: number; open: number }) => number
  readonly ask: (work: { count: number; open: number }) => number
}

/** A client that is connected to a runner in another process. */
export async function openEffectPair(scope: Scope): Promise<Program<EffectProgram>> {
  const file = join(FOLDER, 'effect-cluster.mjs')
  copyFileSync(SOURCE, file)
  const start = (): Program<EffectProgram> => {
    const stdio = ['ignore', 'ignore', 'inherit', 'ipc'] as const
    return new Program(
      'effect-cluster',
      scope.start(process.execPath, [file], { stdio: [...stdio] }),
    )
  }
  const [port = 0] = await freePorts(1)
  await start().call('serve', { port })
  const client = start()
  await client.call('connect', { port })
  return client
}
