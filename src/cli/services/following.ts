// Lets a waiting command continue with the new leader after a scheduler's failover.

import type { Server } from '../client/caller.ts'

export type Asker = <T>(question: (server: Server) => Promise<T>) => Promise<T>

/** A failed request still throws. The next request goes to the scheduler that `find` returns after the failure. */
export function following(first: Server, find: () => Promise<Server>): Asker {
  let server = first
  return async question => {
    try {
      return await question(server)
    } catch (error) {
      server = await find().catch(() => server)
      throw error
    }
  }
}
