// Whether the master has to be asked for offers. Declined offers come back by themselves after a while, so the master is asked only when an app wants
// more than before, or another version. Otherwise an app that fits nowhere would have all agents offered again and again.

import type { App, AppId } from '../model/app.ts'
import type { Wanted } from '../reconcile/reconciler.ts'

export class Appetite {
  #asked = new Map<AppId, { readonly app: App; readonly count: number }>()

  #abandoned = 0

  /**
   * `more`: ask now. `enough`: wait for the offers that come. `none`: no offer is of any use. `abandoned`: how many agents have volumes or
   * reservations to release. `isWatching`: offers are needed even with an empty queue, as for apps that run on every agent.
   */
  look(
    queue: ReadonlyMap<AppId, Wanted>,
    abandoned: number,
    nowMs: number,
    isWatching = false,
  ): 'more' | 'enough' | 'none' {
    const wanted = new Map<AppId, { readonly app: App; readonly count: number }>()
    let isMore = abandoned > this.#abandoned
    this.#abandoned = abandoned
    for (const [id, { app, start, resume, heldUntilMs = 0 }] of queue) {
      if (heldUntilMs > nowMs) continue
      const count = start + resume.length
      const asked = this.#asked.get(id)
      isMore ||= asked?.app !== app || count > asked.count
      wanted.set(id, { app, count })
    }
    this.#asked = wanted
    if (wanted.size + abandoned === 0 && !isWatching) return 'none'
    return isMore ? 'more' : 'enough'
  }

  /** Forgets the earlier requests for offers, because the master has forgotten them too. */
  forget(): void {
    this.#asked.clear()
    this.#abandoned = 0
  }
}
