import { EventEmitter, once } from 'node:events'
import { type IncomingMessage, type Server } from 'node:http'
import { PassThrough } from 'node:stream'
import t from 'tap'
import { declineUpgrade } from '../../../src/actors/system/declined-upgrade.ts'

t.test(
  'a declined upgrade is replayed as the same request without the upgrade headers',
  async t => {
    const [server, socket] = [new EventEmitter(), new PassThrough()]
    const rawHeaders = [
      'Host',
      'h',
      'Connection',
      'keep-alive, Upgrade , HTTP2-Settings',
      'Upgrade',
      'h2c',
      'HTTP2-Settings',
      'x',
      'Via',
      'upgrade',
    ]
    const request = { method: 'POST', url: '/a', httpVersion: '1.1', rawHeaders } as IncomingMessage
    const handed = once(server, 'connection')
    declineUpgrade(server as Server, request, socket, Buffer.from('body'))
    t.equal((await handed)[0], socket)
    t.equal(
      String(socket.read()),
      'POST /a HTTP/1.1\r\nHost: h\r\nConnection: keep-alive\r\nVia: upgrade\r\n\r\nbody',
    )
  },
)
