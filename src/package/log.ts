// `import … from 'mesos-ts/log'`: the replicated log, for use in other programs. docs/developing/replicated-log.md explains it.

export {
  DamagedLogError,
  Election,
  ELECTION_ID,
  type ElectionOptions,
  type Entry,
  FileStorage,
  type FileStorageOptions,
  Log,
  LogService,
  Members,
  Reader,
  StorageFailedError,
  Writer,
} from '../log/log.ts'
export type { LogOptions } from '../log/log.ts'
