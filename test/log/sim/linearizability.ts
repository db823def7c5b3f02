// Checks whether operations on an object, as clients saw them, can have happened one after the other: Herlihy and Wing,
// "Linearizability" (1990). The search is that of Wing and Gong (1993), with Lowe's memory of the places that it has
// visited (2017).
//
// Each operation takes effect at one moment between its call and its return. If nobody saw the return, because the
// client died or gave up, the operation may take effect at any time after the call, or never.

/** How the object behaves with a single client. */
export interface Model<State, Op> {
  readonly initial: State
  /** The state after `op`; undefined if `op` cannot have had its result in this state. Must not change `state`. */
  step(state: State, op: Op): State | undefined
  /** The same text for states that no client can tell apart. */
  key(state: State): string
  /**
   * Which of two operations the search should try first. Affects only its speed. Default: the one that was called
   * first.
   */
  readonly sooner?: (a: Op, b: Op) => number
}

export interface Call<Op> {
  readonly op: Op
  /** Time of the call, on any scale. */
  readonly from: number
  /** Time of the return; Infinity if nobody saw it. */
  readonly to: number
}

export type Verdict<Op> =
  /** `order`: one possible order of the operations. */
  | { readonly ok: true; readonly order: readonly Call<Op>[] }
  /** `order`: as far as the search came. `stuck`: the operations that could come next there, none of which fits. */
  | { readonly ok: false; readonly order: readonly Call<Op>[]; readonly stuck: readonly Call<Op>[] }
  /** The search was given up, so nothing is known. */
  | { readonly ok: undefined }

/** The search gives up after this many places. */
const MAX_PLACES = 200_000

interface Place<State> {
  readonly state: State
  /** The operations that may come next, and the number of the next one to try. */
  readonly candidates: readonly number[]
  tried: number
}

export function linearize<State, Op>(
  calls: readonly Call<Op>[],
  model: Model<State, Op>,
): Verdict<Op> {
  // In order of their calls, so that the candidates are at the front.
  const sorted = [...calls].sort((a, b) => a.from - b.from || a.to - b.to)
  const done = new Uint8Array(sorted.length)
  let open = sorted.filter(call => call.to !== Infinity).length
  const seen = new Set<string>()
  const path: number[] = []
  let furthest: readonly number[] = []
  let stuck: readonly number[] = []

  /** An operation may come next if no other remaining one returned before its call. */
  const candidates = (): number[] => {
    const found: number[] = []
    let firstReturn = Infinity
    for (let i = 0; i < sorted.length; i++) {
      if (done[i]) continue
      const call = sorted[i]!
      if (call.from > firstReturn) break
      found.push(i)
      firstReturn = Math.min(firstReturn, call.to)
    }
    const { sooner } = model
    return sooner ? found.sort((a, b) => sooner(sorted[a]!.op, sorted[b]!.op)) : found
  }
  const order = (indices: readonly number[]): Call<Op>[] => indices.map(i => sorted[i]!)

  const places: Place<State>[] = [{ state: model.initial, candidates: candidates(), tried: 0 }]
  let looked = 0
  while (open > 0) {
    const place = places.at(-1)
    if (!place) return { ok: false, order: order(furthest), stuck: order(stuck) }
    const i = place.candidates[place.tried++]
    if (i === undefined) {
      if (path.length >= furthest.length) {
        furthest = [...path]
        stuck = place.candidates
      }
      places.pop()
      const back = path.pop()
      if (back !== undefined) {
        done[back] = 0
        if (sorted[back]!.to !== Infinity) open++
      }
      continue
    }
    const state = model.step(place.state, sorted[i]!.op)
    if (state === undefined) continue
    done[i] = 1
    // The same operations were done before, with the same outcome. What can follow from here is known.
    const key = `${Buffer.from(done).toString('latin1')}|${model.key(state)}`
    if (seen.has(key)) {
      done[i] = 0
      continue
    }
    if (++looked > MAX_PLACES) return { ok: undefined }
    seen.add(key)
    path.push(i)
    if (sorted[i]!.to !== Infinity) open--
    places.push({ state, candidates: candidates(), tried: 0 })
  }
  return { ok: true, order: order(path) }
}
