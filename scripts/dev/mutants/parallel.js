/**
 * Processes the items concurrently, one at a time in each copy.
 * @template T
 * @param {readonly T[]} items
 * @param {readonly string[]} copies
 * @param {(item: T, copy: string) => Promise<void>} work
 */
export async function inParallel(items, copies, work) {
  const queue = [...items]
  const worker = async (/** @type {string} */ copy) => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) await work(next, copy)
  }
  await Promise.all(copies.map(worker))
}

/** @param {string} line */
export function print(line) {
  process.stdout.write(`${line}\n`)
}
