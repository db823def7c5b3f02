// The DNS records of the masters.

import type { Address } from '../../actors/pid.ts'
import { endpointOf } from './endpoint.ts'
import { address, type NameRecord, service } from './record.ts'

export interface MasterSet {
  readonly leader: Address
  readonly masters: readonly Address[]
  /** Whether the leader reports when a task becomes healthy. Masters of Apache Mesos do not. */
  readonly reportsHealth: boolean
}

export function masterRecords(
  { leader, masters }: MasterSet,
  domain: string,
): readonly NameRecord[] {
  const services = (name: string, target: string, port: number): readonly NameRecord[] =>
    ['tcp', 'udp'].map(by => service(`_${name}._${by}.${domain}`, `${target}.${domain}`, port))
  const at = endpointOf(leader)
  const all = [...new Set([...masters].sort().concat(leader))]
  return [
    ...(at ? [address(`leader.${domain}`, at.ip), ...services('leader', 'leader', at.port)] : []),
    ...all
      .flatMap(each => endpointOf(each) ?? [])
      .flatMap(({ ip, port }, index) => [
        address(`master.${domain}`, ip),
        address(`master${index}.${domain}`, ip),
        ...services('master', `master${index}`, port),
      ]),
  ]
}
