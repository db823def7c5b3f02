// Mutated code may signal any process, connect to any address that a test names, or change any
// file. So for root, mutation tests run in network, pid and mount namespaces, with `/` read-only.

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { chmodSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Failure, root } from '../run.js'

const MARK = 'MESOS_MUTANTS_CONFINED'
const NAMESPACES = ['--net', '--pid', '--mount', '--fork', '--kill-child', '--mount-proc']

/** `$1` becomes /tmp. The clone, `$2`, stays writable and in its place, also below /tmp. The shell stays to reap orphans. */
const SCRIPT = `set -e
tmp=$1 clone=$2; shift 2
ip link set lo up
mount --bind "$clone" "$clone"
case $clone in /tmp/*) mkdir -p "$tmp\${clone#/tmp}"; mount --bind "$clone" "$tmp\${clone#/tmp}"; esac
mount --rbind "$tmp" /tmp
mount -t tmpfs tmpfs /run
mount -o remount,bind,ro /
mkdir /tmp/home
cd "$clone"
HOME=/tmp/home TMPDIR=/tmp "$@" & wait $!`

export const needsConfinement = () => process.getuid?.() === 0 && !process.env[MARK]

/**
 * Runs this process' command line again, confined.
 * @returns {Promise<number>} its exit status
 */
export async function runConfined() {
  if (spawnSync('unshare', [...NAMESPACES, 'ip', 'link']).status !== 0) {
    throw new Failure(
      'Mutation tests as root need namespaces, and unshare(1) with ip(8) failed to create them. Install util-linux and iproute2, or run this as another user.',
    )
  }
  const tmp = mkdtempSync(join(tmpdir(), 'mesos-confined-'))
  chmodSync(tmp, 0o1777)
  const command = ['sh', '-c', SCRIPT, 'sh', tmp, root, ...process.argv]
  const env = { ...process.env, [MARK]: '1' }
  const child = spawn('unshare', [...NAMESPACES, ...command], { env, stdio: 'inherit' })
  // Killing unshare kills all processes in the namespaces.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => child.kill('SIGKILL'))
  const [status] = await once(child, 'exit')
  rmSync(tmp, { recursive: true, force: true, maxRetries: 5 })
  return status ?? 1
}
