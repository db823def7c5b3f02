// Connects to a port in the network of a container. No thread of this process can be in another network namespace: so a small
// program is started there, which makes the connection and relays the bytes.

import { Duplex } from 'node:stream'
import { UserError } from '../../../base/errors.ts'
import { BASH } from '../../machine/processes/program-name.ts'
import { killGroup } from '../../machine/processes/signal-to.ts'
import { spawnPiped } from '../../machine/processes/spawn-piped.ts'

/**
 * Relay script. It writes one byte once it is connected. When the other side closes, the output ends: only the first cat(1) holds stdout
 * open, because the shell execs the second.
 */
const RELAY = `
exec 3<>"/dev/tcp/$1/$2" || exit 1
echo
cat <&3 &
exec cat >&3
`

/** cat(1) must be found. */
const ENVIRONMENT = { PATH: '/usr/bin:/bin' }

/** Rejects with a `UserError` if nothing listens there, or if `stop` is aborted first. The caller destroys the socket. */
export function connectWithin(
  entrance: readonly [string, ...string[]],
  { host, port }: { readonly host: string; readonly port: number },
  stop: AbortSignal,
): Promise<Duplex> {
  const [program, ...front] = entrance
  const child = spawnPiped(program, [...front, BASH, '-c', RELAY, 'bash', host, String(port)], {
    cwd: '/',
    env: ENVIRONMENT,
    stdio: ['pipe', 'pipe', 'ignore'],
    // In a process group of its own, so that all of it can be killed together.
    detached: true,
  })
  const kill = (): void => killGroup(child)
  const { stdin, stdout } = child
  const socket = Duplex.from({ readable: stdout, writable: stdin })
  // Errors that come before or after the caller listens for them do not matter.
  socket.on('error', () => {})
  socket.once('close', () => {
    stop.removeEventListener('abort', kill)
    kill()
  })
  stop.addEventListener('abort', kill)
  if (stop.aborted) kill()
  return new Promise((resolve, reject) => {
    const fail = (): void => {
      socket.destroy()
      reject(new UserError('unavailable', 'nothing listens there'))
    }
    child.once('error', fail)
    child.once('exit', fail)
    stdout.once('readable', () => {
      if (stdout.read(1) === null) return fail()
      child.off('exit', fail)
      resolve(socket)
    })
  })
}
