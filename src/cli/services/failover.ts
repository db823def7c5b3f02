// Lets a waiting command continue with the new leader after a scheduler's failover.

import type { Server } from '../client/caller.ts'

export type SchedulerClient = <T>(request: (server: Server) => Promise<T>) => Promise<T>

/** A failed request still throws. The next request goes to the scheduler that `find` returns after the failure. */
export function failoverClient(first: Server, find: () => Promise<Server>): SchedulerClient {
  let server = first
  return async request => {
    try {
      return await request(server)
    } catch (error) {
      server = await find().catch(() => server)
      throw error
    }
  }
}
