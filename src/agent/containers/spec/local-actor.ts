// The base class of the containerizer, the fetcher and the image provisioner.

import { Actor } from '../../../actors/actor.ts'

/** `Actor.resume`, for code that runs in the turns of an actor without being its subclass. */
export type Resume = <T>(promise: Promise<T>, label?: string) => Promise<T>

/**
 * An actor that only code in the agent's process can reach. Each of its methods dispatches a named
 * event to its mailbox, as in libprocess, so requests and results can carry streams and abort
 * signals. It serves no protocol and no route, so the runtime refuses all that other processes send.
 */
export abstract class LocalActor extends Actor {
  readonly serves = []
  override readonly failureEnds = 'process'

  /** Runs `handler` in a turn of this actor. Its error goes to the caller; the actor keeps running. */
  protected request<T>(name: string, handler: () => T | Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      this.dispatch(async () => {
        try {
          resolve(await handler())
        } catch (error) {
          reject(error)
        }
      }, name)
    })
  }
}
