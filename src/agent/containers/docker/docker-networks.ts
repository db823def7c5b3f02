// Reads the addresses of a Docker container from the output of `docker inspect`. Pure.

import * as v from 'valibot'

const address = v.optional(v.nullable(v.string()))
const Addresses = v.object({ IPAddress: address, GlobalIPv6Address: address })
type Addresses = v.InferOutput<typeof Addresses>

/** The fields about networks in the output of `docker inspect`. */
export const InspectedNetworks = {
  NetworkSettings: v.optional(
    v.object({
      ...Addresses.entries,
      Networks: v.optional(v.nullable(v.record(v.string(), v.nullable(Addresses)))),
    }),
  ),
  HostConfig: v.optional(v.object({ NetworkMode: v.optional(v.string()) })),
}
const Inspected = v.object(InspectedNetworks)

/** Undefined if the container is on the host's network. */
export function parseAddresses({
  HostConfig,
  NetworkSettings,
}: v.InferOutput<typeof Inspected>): readonly string[] | undefined {
  const mode = HostConfig?.NetworkMode
  // A container that shares another container's network reports no addresses.
  if (mode === undefined || mode === 'host' || mode.startsWith('container:')) return undefined
  const joined = Object.entries(NetworkSettings?.Networks ?? {})
  const [, own] = joined.find(([name]) => name === mode) ?? joined[0] ?? []
  const all = [...both(own), ...both(NetworkSettings)]
  return [...new Set(all)]
}

const both = (of: Addresses | null | undefined): string[] =>
  [of?.IPAddress, of?.GlobalIPv6Address].filter(isAddress)

/** Accepts only texts that look like addresses, since they are passed on to frameworks. */
const isAddress = (text: string | null | undefined): text is string =>
  /^(?:\d{1,3}(?:\.\d{1,3}){3}|[0-9a-f:]*:[0-9a-f:.]*)$/i.test(text ?? '')
