// Formats byte counts and CPU time. Pure.

const UNITS = ['B', 'KB', 'MB', 'GB', 'TB', 'PB'] as const
const STEP = 1_024

/** `12.3 MB`, as in Mesos' `ps`. */
export function bytesText(bytes: number): string {
  let unit = 0
  let rest = bytes
  // A number that would be shown as 1024.0 belongs to the next unit.
  for (; rest >= STEP - 0.05 && unit < UNITS.length - 1; unit++) rest /= STEP
  return `${rest.toFixed(unit === 0 ? 0 : 1)} ${UNITS[unit]}`
}

const two = (n: number): string => String(n).padStart(2, '0')

/** `01:02:03.456000`: CPU time, as in Mesos' `ps`. Hours may exceed 24. */
export function cpuTimeText(seconds: number): string {
  const all = Math.round(seconds * 1e6)
  const whole = Math.floor(all / 1e6)
  const micros = String(all % 1e6).padStart(6, '0')
  return `${two(Math.floor(whole / 3_600))}:${two(Math.floor(whole / 60) % 60)}:${two(whole % 60)}.${micros}`
}
