// Resolves DNS queries for names in the cluster's domain.

import type { Random } from '../../base/random.ts'
import type { RecordIndex } from '../records/record-index.ts'
import type { ServiceRecord } from '../records/record.ts'
import type { Query } from './query.ts'
import { type Reply, type ReplyRecord, type StartOfAuthority, TYPES } from './reply.ts'

export interface Zone {
  readonly domain: string
  readonly recordIndex: RecordIndex
  /** False until a master's state has been received: until then an unknown name may still exist. */
  readonly isReady: boolean
  readonly serial: number
  /** In seconds. */
  readonly ttl: number
}

const CLASSES: readonly number[] = [1, TYPES.ANY]
/** Addresses are added for at most this many SRV records. Clients use the first records of an answer, and can query the addresses of the others. */
const MAX_ADDITIONAL = 32

/** Minimum size of a record in a reply. */
const MIN_RECORD_BYTES = 16

/**
 * `maxBytes`: the largest reply that the client accepts. Undefined if the name is outside of the
 * cluster's domain.
 */
export function answer(
  query: Query,
  zone: Zone,
  random: Random,
  maxBytes: number,
): Reply | undefined {
  const { name } = query
  if (query.edns && query.edns.version > 0) return { rcode: 'BADVERS' }
  if (query.opcode !== 0) return { rcode: 'NOTIMP' }
  if (name !== zone.domain && !name.endsWith(`.${zone.domain}`)) return undefined
  if (!CLASSES.includes(query.class)) return { rcode: 'REFUSED' }
  if (!zone.isReady) return { rcode: 'SERVFAIL' }
  // Take more records than fit, so that the reply is marked as truncated if records are missing.
  const sampler: Sampler = records =>
    sample(records, Math.ceil(maxBytes / MIN_RECORD_BYTES), random)
  const answers = recordsFor(query, zone, sampler)
  if (answers.length > 0) {
    const services = answers.filter(({ type: each }) => each === 'SRV') as ServiceRecord[]
    const additional = addressesOf(services, zone.recordIndex)
    return { rcode: 'NOERROR', isAuthoritative: true, answers, additional }
  }
  const exists = name === zone.domain || zone.recordIndex.has(name)
  return {
    rcode: exists ? 'NOERROR' : 'NXDOMAIN',
    isAuthoritative: true,
    authority: [soaRecord(zone)],
  }
}

type Sampler = (records: readonly ReplyRecord[]) => ReplyRecord[]

/** At most `limit` records in random order, which spreads clients that use the first address. */
function sample<T>(records: readonly T[], limit: number, random: Random): T[] {
  if (records.length <= 2 * limit) return random.shuffle(records).slice(0, limit)
  const chosen = new Set<T>()
  while (chosen.size < limit) chosen.add(records[random.integer(records.length)]!)
  return [...chosen]
}

function recordsFor({ name, type }: Query, zone: Zone, sampler: Sampler): readonly ReplyRecord[] {
  const { domain, recordIndex } = zone
  const wants = (requested: keyof typeof TYPES): boolean =>
    type === TYPES[requested] || type === TYPES.ANY
  const found = (['A', 'AAAA', 'SRV'] as const).flatMap(each =>
    wants(each) ? sampler(recordIndex.find(name, each)) : [],
  )
  if (name !== domain) return found
  if (wants('SOA')) found.push(soaRecord(zone))
  if (wants('NS')) found.push({ name, type: 'NS', target: `ns1.${domain}` })
  return found
}

function addressesOf(
  services: readonly ServiceRecord[],
  recordIndex: RecordIndex,
): readonly ReplyRecord[] {
  const targets = new Set(services.slice(0, MAX_ADDITIONAL).map(({ target }) => target))
  return [...targets].flatMap(target => [
    ...recordIndex.find(target, 'A'),
    ...recordIndex.find(target, 'AAAA'),
  ])
}

function soaRecord({ domain, serial, ttl }: Zone): StartOfAuthority {
  const nameserver = `ns1.${domain}`
  return {
    name: domain,
    type: 'SOA',
    nameserver,
    mailbox: `root.${nameserver}`,
    serial,
    minimum: ttl,
  }
}
