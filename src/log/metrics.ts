// Metrics of a log: its first, last and learned positions, and its size.

import type { NamedGauge } from '../actors/metrics.ts'
import type { Storage } from './disk/storage.ts'
import type { Acceptor } from './replica/acceptor.ts'

export function* logGauges(acceptor: Acceptor, storage: Storage): IterableIterator<NamedGauge> {
  yield ['log/first_position', acceptor.begin, 'The first position that is not truncated.']
  yield ['log/last_position', acceptor.end, 'The last position that this replica knows.']
  yield [
    'log/learned_position',
    acceptor.learnedBelow - 1,
    'Everything up to this position is known to be chosen here.',
  ]
  const { sizeBytes } = storage
  if (sizeBytes !== undefined) yield ['log/size_bytes', sizeBytes, 'The size of the log on disk.']
}
