// The warning about an advertised loopback address.

import type { NetworkInterfaceInfo } from 'node:os'
import t from 'tap'
import { loopbackWarning } from '../../../src/cli/servers/advertised-address.ts'

const info = (address: string, more: Partial<NetworkInterfaceInfo> = {}): NetworkInterfaceInfo =>
  ({ address, family: 'IPv4', internal: false, ...more }) as NetworkInterfaceInfo
const LO = { lo: [info('127.0.0.1', { internal: true })] }
const ETH = { ...LO, eth0: [info('fe80::1', { family: 'IPv6' }), info('10.0.0.5')] }
const guessed = { advertise_ip: undefined, listen: '0.0.0.0', advertise: '127.0.1.1' }

t.test('only a detected loopback address causes a warning, if a better one exists', t => {
  t.match(
    loopbackWarning(guessed, ETH),
    /127\.0\.1\.1.*set --advertise_ip \(eth0 has 10\.0\.0\.5\)/,
  )
  t.equal(loopbackWarning(guessed, LO), undefined)
  t.equal(loopbackWarning({ ...guessed, advertise: '10.0.0.5' }, ETH), undefined)
  t.equal(loopbackWarning({ ...guessed, advertise_ip: '127.0.1.1' }, ETH), undefined)
  t.equal(loopbackWarning({ ...guessed, listen: '127.0.1.1' }, ETH), undefined)
  t.end()
})
