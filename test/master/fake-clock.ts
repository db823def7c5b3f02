/** A clock that only work moves, and timers that the test runs. */
export function clock() {
  const at = { ms: 1_000, looks: 0 }
  const timers: (readonly [number, () => unknown])[] = []
  const monotonicMs = () => {
    at.looks++
    return at.ms
  }
  const delay = (ms: number, run: () => unknown) => timers.push([ms, run])
  return { at, timers, m: { monotonicMs, delay } }
}
