// Creates the runtime of a real process, with the system's clock, entropy and network.

import { availableParallelism, freemem, loadavg, totalmem } from 'node:os'
import { UserError } from '../base/errors.ts'
import type { Logger } from '../base/log.ts'
import { SeededRandom } from '../base/random.ts'
import { DEFAULT_LIMITS, type Limits } from './limits/limits.ts'
import type { Profiler, SystemStats } from './routes/builtins.ts'
import { Runtime } from './runtime/runtime.ts'
import type { Fatal } from './runtime/runtime-options.ts'
import { systemEntropy } from './system/entropy.ts'
import { HttpServer } from './system/http-server.ts'
import { recordFiles } from './system/record-files.ts'
import { systemClock } from './system/system-clock.ts'
import { WebSocketTransport } from './system/websocket-transport.ts'
import {
  memberAuthenticator,
  type MemberOptions,
  tokenAuthenticator,
} from './trust/shared-secret.ts'

export interface SystemRuntimeOptions {
  readonly log: Logger
  /** Absent: the process does not listen. Others reach it over the connections that it opens. */
  readonly listen?: {
    readonly ip: string
    readonly port: number
    /** The host and port by which others reach this process, where they differ from `ip` and `port`. */
    readonly advertiseHost?: string
    readonly advertisePort?: number
    /** Path of a Unix socket that serves HTTP as the port does. */
    readonly socket?: string
  }
  readonly limits?: Partial<Limits>
  /** Credentials for authenticating with other processes. Absent: no authentication. */
  readonly trust?: Trust
  readonly fatal?: Fatal
}

/**
 * The cluster secret (with `MemberOptions` for previous secrets), or a token derived from it for
 * this process.
 */
export type Trust = ({ readonly secret: string } & MemberOptions) | { readonly token: string }

/**
 * Starts to listen, if `listen` is given, and resolves to the runtime. Rejects with a `UserError` that says what to do.
 */
export async function systemRuntime(options: SystemRuntimeOptions): Promise<Runtime> {
  const { trust } = options
  const authenticator =
    trust &&
    ('secret' in trust
      ? memberAuthenticator(trust.secret, systemEntropy, trust)
      : tokenAuthenticator(trust.token, systemEntropy))
  const seed = systemEntropy(16)
  const random = new SeededRandom([0, 4, 8, 12].map(at => seed.readUInt32LE(at)))
  const limits = { ...DEFAULT_LIMITS, ...options.limits }
  const { listen } = options
  const http = listen && new HttpServer()
  let address = `nat-${random.uuid().slice(0, 13)}:0`
  if (listen) {
    const port = await http!
      .listen(listen.ip, listen.port)
      .catch((error: NodeJS.ErrnoException) => {
        throw listenError(error, listen.ip, listen.port)
      })
    address = `${listen.advertiseHost ?? listen.ip}:${listen.advertisePort ?? port}`
    if (listen.socket !== undefined) {
      await http!.listenAt(listen.socket).catch(async (error: unknown) => {
        await http!.close()
        throw error
      })
    }
  }
  const transport = new WebSocketTransport({
    maxMessageBytes: limits.maxMessageBytes,
    ...(http && { http }),
  })
  const record = recordFiles(process.env, options.log)
  const runtime = new Runtime({
    address,
    clock: systemClock,
    random,
    transport,
    log: options.log,
    limits,
    system,
    ...(authenticator && { authenticator }),
    ...(isOn(process.env['LIBPROCESS_ENABLE_PROFILER']) && { profiler: cpuProfiler() }),
    ...(options.fatal && { fatal: options.fatal }),
    ...(record && { record: id => record(id, address) }),
  })
  http?.watch(runtime.metrics)
  if (http) http.handle = request => runtime.http(request)
  return runtime
}

const system: SystemStats = {
  cpus: () => availableParallelism(),
  loads: () => loadavg(),
  memTotalBytes: () => totalmem(),
  memFreeBytes: () => freemem(),
}

const isOn = (value: string | undefined): boolean => value === '1' || value === 'true'

/** One profiler for the process, loaded when it is first needed. */
function cpuProfiler(): () => Promise<Profiler> {
  let made: Promise<Profiler> | undefined
  return () =>
    (made ??= import('./system/cpu-profiler.ts').then(({ CpuProfiler }) => new CpuProfiler()))
}

function listenError(error: NodeJS.ErrnoException, ip: string, port: number): Error {
  switch (error.code) {
    case 'EADDRINUSE':
      return new UserError(
        'address_in_use',
        `Port ${port} on ${ip} is in use by another process.`,
        {
          hint: `Stop it (find it with: ss -ltnp 'sport = :${port}'), or choose another with --port.`,
        },
      )
    case 'EADDRNOTAVAIL':
      return new UserError('invalid_value', `This machine has no address ${ip} to listen on.`, {
        hint: 'Give one of its own addresses with --ip (list them with: ip address), or 0.0.0.0 for all.',
      })
    /* c8 ignore next 4 -- root may listen everywhere, and tests are run by root as well as by others. */
    case 'EACCES':
      return new UserError('not_permitted', `Listening on port ${port} is not permitted.`, {
        hint: 'Choose a port above 1023 with --port, or run as root.',
      })
    default:
      return new UserError('invalid_value', `Cannot listen on ${ip}:${port}: ${error.message}`, {
        hint: 'Check --ip and --port.',
      })
  }
}
