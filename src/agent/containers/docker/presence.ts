// The status of a running Docker container: its addresses, and the output of `docker inspect`. Pure.

import { textToBase64 } from '../../../base/base64.ts'
import type { ContainerInfo, NetworkInfo } from '../../../messages/container.ts'
import type { Presence } from '../spec/processes.ts'
import type { DockerState } from './docker-state.ts'

/** The status details of a container. As in Mesos, its network is the requested one, with the container's actual addresses. */
export function presenceOf(info: ContainerInfo | undefined, state: DockerState): Presence {
  const { addresses, text } = state
  const data = textToBase64(text)
  if (addresses === undefined) return { data }
  const { ip_addresses: _, ...request } = info?.network_infos?.[0] ?? {}
  const network: NetworkInfo = {
    ...request,
    ip_addresses: addresses.map(each => ({
      protocol: each.includes(':') ? 'IPv6' : 'IPv4',
      ip_address: each,
    })),
  }
  const [first] = addresses
  return {
    data,
    networks: first === undefined ? [] : [network],
    // Mesos calls this label deprecated, but tools for service discovery still read it.
    ...(first !== undefined && {
      labels: { labels: [{ key: 'Docker.NetworkSettings.IPAddress', value: first }] },
    }),
  }
}
