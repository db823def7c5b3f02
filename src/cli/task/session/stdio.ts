// Connects this command's standard input and output, usually a terminal, with a program in the cluster.

import { UserError } from '../../../base/errors.ts'
import type { ProcessIO } from '../../../messages/agent-api.ts'
import { write } from '../../shell/write.ts'
import type { ContainerInput } from './agent-calls.ts'
import { Detach } from './detach.ts'

export interface InputOptions {
  /** Pass on each key as it is typed, and the size of this window. */
  readonly isTerminal: boolean
  /** Whether Ctrl-p Ctrl-q detaches from the program. */
  readonly canDetach: boolean
}

export const windowSize = (): { rows: number; columns: number } => ({
  rows: process.stdout.rows || 24,
  columns: process.stdout.columns || 80,
})

/** Passes on standard input until the returned function is called. `left` is called when the user detaches. */
export function passInput(
  input: ContainerInput,
  { isTerminal, canDetach }: InputOptions,
  left: () => void,
): () => void {
  const { stdin, stdout } = process
  const isRaw = isTerminal && stdin.isTTY
  const detach = canDetach && isRaw ? new Detach() : undefined
  const take = (typed: Buffer): void => {
    const data = detach ? detach.take(typed) : typed
    if (data.length > 0 && !input.write(data)) {
      stdin.pause()
      input.drained(() => stdin.resume())
    }
    if (detach?.isDone) left()
  }
  const end = (): void => input.endOfInput()
  const resize = (): void => input.resize(windowSize())
  if (isRaw) stdin.setRawMode(true)
  stdin.on('data', take).once('end', end)
  if (isTerminal) {
    stdout.on('resize', resize)
    if (stdout.isTTY) resize()
  }
  return () => {
    stdin.off('data', take).off('end', end).pause()
    stdout.off('resize', resize)
    if (isRaw) stdin.setRawMode(false)
    input.close()
  }
}

/** Prints a program's output until its end, or until `left` resolves. */
export async function passOutput(
  output: AsyncIterable<ProcessIO>,
  left: Promise<void>,
): Promise<void> {
  const iterator = output[Symbol.asyncIterator]()
  // `Promise.race` with `left` in each round would keep all output in memory as long as `left` is pending.
  let leave = (): void => {}
  let hasLeft = false
  void left.then(() => {
    hasLeft = true
    leave()
  })
  for (;;) {
    const next = await new Promise<IteratorResult<ProcessIO> | 'left'>((resolve, reject) => {
      leave = () => resolve('left')
      if (hasLeft) leave()
      iterator.next().then(resolve, reject)
    })
    if (next === 'left' || next.done) return
    const io = next.value
    if (io.type !== 'DATA' || io.data.type === 'STDIN') continue
    const stream = io.data.type === 'STDOUT' ? process.stdout : process.stderr
    const data = Buffer.from(io.data.data ?? '', 'base64')
    await write(stream, data)
  }
}

/** Throws a `UserError` if this command has no terminal. */
export function requireTerminal(): void {
  if (process.stdin.isTTY && process.stdout.isTTY) return
  throw new UserError(
    'invalid_value',
    "Flag '--tty' requires standard input and output to be a terminal.",
    {
      hint: 'Omit --tty.',
    },
  )
}
