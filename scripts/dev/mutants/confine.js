// Code with a planted mistake may signal any process, dial any address that a test names, or change any file. As root that harms the machine. So
// root runs the whole search in namespaces: with a loopback network and processes of its own, and without the right to write to `/`.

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
      'Root plants mistakes only in namespaces, and unshare(1) with ip(8) could not make them. Install util-linux and iproute2, or run this as another user.',
    )
  }
  const tmp = mkdtempSync(join(tmpdir(), 'mesos-confined-'))
  chmodSync(tmp, 0o1777)
  const command = ['sh', '-c', SCRIPT, 'sh', tmp, root, ...process.argv]
  const env = { ...process.env, [MARK]: '1' }
  const child = spawn('unshare', [...NAMESPACES, ...command], { env, stdio: 'inherit' })
  // The end of unshare ends all processes in the namespaces.
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.on(signal, () => child.kill('SIGKILL'))
  const [status] = await once(child, 'exit')
  rmSync(tmp, { recursive: true, force: true, maxRetries: 5 })
  return status ?? 1
}
