// Forwards queries for names outside the cluster's domain to the DNS servers of `--resolvers`.

import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import { RCODES } from '../../discovery/dns/reply.ts'
import type { DnsProtocol, Forward } from '../../discovery/dns-service.ts'
import { framed, type Endpoint } from './dns-sockets.ts'

/** Each query has its own socket, so that a forger has to guess the source port. */
const MAX_CONCURRENT_QUERIES = 500
/** After this time without an answer, the next resolver is asked as well. */
const HEDGE_DELAY_MS = 250
/** SERVFAIL, NOTIMP and REFUSED say nothing about the name, so the next resolver is asked. */
const FAILURE_CODES: readonly number[] = [RCODES.SERVFAIL, RCODES.NOTIMP, RCODES.REFUSED]

/**
 * Asks the resolvers in order, each with a timeout of `timeoutMs`. One that was silent is asked last,
 * until it answers a copy of a later query.
 */
export function forwardTo(resolvers: readonly Endpoint[], timeoutMs: number): Forward {
  const silent = new Set<Endpoint>()
  const probed = new Set<Endpoint>()
  let open = 0
  return async (message, transport) => {
    if (open >= MAX_CONCURRENT_QUERIES) throw new Error('too many concurrent queries')
    const attempt = async (resolver: Endpoint, signal?: AbortSignal): Promise<Uint8Array> => {
      const answer = await query(resolver, message, transport, timeoutMs, signal)
      silent.delete(resolver)
      return answer
    }
    const responsive = resolvers.filter(each => !silent.has(each))
    const others = resolvers.filter(each => silent.has(each))
    for (const resolver of responsive.length > 0 ? others : []) {
      if (probed.has(resolver)) continue
      probed.add(resolver)
      void Promise.allSettled([attempt(resolver)]).then(() => probed.delete(resolver))
    }
    open++
    try {
      return await race([...responsive, ...others], attempt, resolver => silent.add(resolver))
    } finally {
      open--
    }
  }
}

/** Resolves with the first useful answer. If there is none, a failure code beats an error. */
function race(
  resolvers: readonly Endpoint[],
  attempt: (resolver: Endpoint, signal: AbortSignal) => Promise<Uint8Array>,
  onSilence: (resolver: Endpoint) => void,
): Promise<Uint8Array> {
  const waiting = [...resolvers]
  const running = new Set<AbortController>()
  let failure: Uint8Array | undefined
  let hedge: NodeJS.Timeout | undefined
  return new Promise((resolve, reject) => {
    const askNext = async (): Promise<void> => {
      const resolver = waiting.shift()
      if (!resolver) return
      const own = new AbortController()
      running.add(own)
      clearTimeout(hedge)
      hedge = setTimeout(() => {
        if (running.has(own)) onSilence(resolver)
        void askNext()
      }, HEDGE_DELAY_MS)
      const result = await attempt(resolver, own.signal).catch((error: Error) => error)
      running.delete(own)
      if (own.signal.aborted) return
      if (!(result instanceof Error)) {
        if (FAILURE_CODES.includes(result[3]! & 0x0f)) failure = result
        else {
          clearTimeout(hedge)
          for (const other of running) other.abort()
          return resolve(result)
        }
      }
      if (waiting.length > 0) return askNext()
      if (running.size > 0) return
      clearTimeout(hedge)
      if (failure) resolve(failure)
      else reject(result)
    }
    void askNext()
  })
}

function query(
  { ip, port }: Endpoint,
  message: Uint8Array,
  transport: DnsProtocol,
  timeoutMs: number,
  signal: AbortSignal | undefined,
): Promise<Uint8Array> {
  const isAnswer = (answer: Uint8Array): boolean =>
    answer.length >= 12 && answer[0] === message[0] && answer[1] === message[1]
  return new Promise((resolve, reject) => {
    const limit = setTimeout(() => end(new Error('no answer')), timeoutMs)
    const end = (result: Uint8Array | Error): void => {
      clearTimeout(limit)
      close()
      if (result instanceof Error) reject(result)
      else resolve(result)
    }
    const close = transport === 'udp' ? byDatagram() : byStream()
    signal?.addEventListener('abort', () => end(new Error('aborted')))

    function byDatagram(): () => void {
      const socket = createSocket('udp4')
      let isOpen = true
      socket.on('error', end)
      socket.on('message', answer => void (isAnswer(answer) && end(answer)))
      // A callback of `connect` would also be called on failure, such as without a route.
      socket.on('connect', () => void (isOpen && socket.send(message))).connect(port, ip)
      return () => {
        if (isOpen) socket.close()
        isOpen = false
      }
    }

    function byStream(): () => void {
      const socket = connect({ host: ip, port })
      let got: Buffer = Buffer.alloc(0)
      socket.on('error', end).on('close', () => end(new Error('no answer')))
      socket.on('data', piece => {
        got = Buffer.concat([got, piece])
        if (got.length < 2 || got.length < 2 + got.readUInt16BE()) return
        const answer = got.subarray(2, 2 + got.readUInt16BE())
        end(isAnswer(answer) ? answer : new Error('not an answer'))
      })
      socket.write(framed(message))
      return () => socket.destroy()
    }
  })
}
