// Best-effort storage for records that should survive a master restart. They are only diagnostic,
// so losing them is harmless.

export interface Journal {
  /** The stored records, oldest first. Never rejects. */
  read(): Promise<readonly Uint8Array[]>
  /** Never throws, and never blocks: on a slow or full disk the record is dropped. */
  append(record: Uint8Array): void
}

/** Stores nothing. */
export const noJournal: Journal = { read: () => Promise.resolve([]), append: () => {} }
