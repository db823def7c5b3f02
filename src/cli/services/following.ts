// Lets a command that waits go on with the next leader of a scheduler.

import type { Server } from '../client/caller.ts'

export type Asker = <T>(question: (server: Server) => Promise<T>) => Promise<T>

/** A question that fails still throws. The next one goes to the scheduler that `find` names by then. */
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
