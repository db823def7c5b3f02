// Best-effort storage for records that should survive a restart of the master. Losing them only costs people some text to read.

export interface Journal {
  /** The records that are left from earlier, the oldest first. Never rejects. */
  read(): Promise<readonly Uint8Array[]>
  /** Never throws, and never blocks: on a slow or full disk the record is dropped. */
  append(record: Uint8Array): void
}

/** Keeps nothing. */
export const noJournal: Journal = { read: () => Promise.resolve([]), append: () => {} }
