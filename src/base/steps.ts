// Long work as a generator of steps, so that the caller can handle other events between two steps.

/** A computation that yields between steps and returns a `T`. */
export type Steps<T> = Generator<void, T, void>

export function runSteps<T>(steps: Steps<T>): T {
  for (;;) {
    const { done, value } = steps.next()
    if (done) return value
  }
}
