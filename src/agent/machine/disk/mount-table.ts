// Where file systems are mounted on this host.

import { readFileSync } from 'node:fs'

/** Paths of all mount points, in the order in which they were mounted. Empty if they are unknown. */
export function mountPoints(): readonly string[] {
  try {
    return parseMountPoints(readFileSync('/proc/self/mountinfo', 'utf8'))
  } catch {
    return []
  }
}

/** The mount points in the text of `/proc/<pid>/mountinfo`: the fifth word of each line, where spaces are octal escapes. */
export function parseMountPoints(text: string): string[] {
  return text
    .split('\n')
    .map(line => line.split(' ')[4])
    .filter(path => path !== undefined)
    .map(path =>
      path.replaceAll(/\\([0-7]{3})/g, (_, octal: string) =>
        String.fromCharCode(Number.parseInt(octal, 8)),
      ),
    )
}
