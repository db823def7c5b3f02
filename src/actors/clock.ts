// The clock tells the time and starts timers. It is passed as an argument, so that the simulator can replace it.

/** A pending delay. */
export interface Timer {
  /** Stops the timer. Does nothing if it has fired already. */
  cancel(): void
}

export interface Clock {
  /**
   * Monotonic time in fractional milliseconds, for durations: ages, timeouts, time left. Never goes backwards within a process, and does not follow
   * when somebody sets the machine's clock.
   */
  now(): number
  /** Milliseconds since the Unix epoch, with a fraction, as the machine's clock says at this moment: for timestamps that leave the process. */
  wall(): number
  /** Runs `fn` once, `ms` milliseconds from now. */
  delay(ms: number, fn: () => void): Timer
  /**
   * Runs `fn` after the running code and all promise continuations that are ready, before time moves. With `letOthers`,
   * sockets and timers are served first. Without it they have to wait, but never for long, not even if each `fn` asks
   * for the next one.
   */
  soon(fn: () => void, letOthers?: boolean): void
}

/** Converts `atMs`, a value of `clock.now()`, to wall-clock time, by the current setting of the machine's clock. */
export function wallTimeOf(clock: Pick<Clock, 'now' | 'wall'>, atMs: number): number {
  return Math.round(atMs + clock.wall() - clock.now())
}
