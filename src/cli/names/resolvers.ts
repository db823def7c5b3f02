// Forwards queries for names outside the cluster's domain to the DNS servers of `--resolvers`.

import { createSocket } from 'node:dgram'
import { connect } from 'node:net'
import type { Carrier, Forward } from '../../naming/names.ts'
import { framed, type Place } from './dns-sockets.ts'

/** Maximum number of concurrent queries. Each needs a socket of its own, so that a forger has to guess its source port. */
const MOST_AT_ONCE = 500

/** Tries the resolvers in order until one answers, each with a timeout of `limitMs`. */
export function forwardTo(resolvers: readonly Place[], limitMs: number): Forward {
  let open = 0
  return async (message, by) => {
    if (open >= MOST_AT_ONCE) throw new Error('too many questions at once')
    open++
    try {
      return await first(resolvers, resolver => ask(resolver, message, by, limitMs))
    } finally {
      open--
    }
  }
}

async function first<T>(
  [resolver, ...others]: readonly Place[],
  attempt: (resolver: Place) => Promise<T>,
): Promise<T> {
  try {
    return await attempt(resolver!)
  } catch (error) {
    if (others.length === 0) throw error
    return first(others, attempt)
  }
}

function ask(
  { ip, port }: Place,
  message: Uint8Array,
  by: Carrier,
  limitMs: number,
): Promise<Uint8Array> {
  const isAnswer = (answer: Uint8Array): boolean =>
    answer.length >= 12 && answer[0] === message[0] && answer[1] === message[1]
  return new Promise((resolve, reject) => {
    const limit = setTimeout(() => end(new Error('no answer')), limitMs)
    const end = (result: Uint8Array | Error): void => {
      clearTimeout(limit)
      close()
      if (result instanceof Error) reject(result)
      else resolve(result)
    }
    const close = by === 'udp' ? byDatagram() : byStream()

    function byDatagram(): () => void {
      const socket = createSocket('udp4')
      let isOpen = true
      socket.on('error', end)
      socket.on('message', answer => void (isAnswer(answer) && end(answer)))
      socket.connect(port, ip, () => {
        if (isOpen) socket.send(message)
      })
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
