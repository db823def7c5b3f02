// Reads the options of `npm run chaos` and `npm run sim`. `whole` and `some` throw an `Error` that says what is wrong.

import { messageOf } from '../src/base/errors.ts'

/** Runs a command with the options that `read` finds, and resolves to its exit status. `--help` and wrong options print the usage. */
export async function withOptions<Options>(
  usage: string,
  args: readonly string[],
  read: (args: string[]) => Options,
  run: (options: Options) => Promise<number>,
): Promise<number> {
  if (args.includes('--help')) {
    process.stdout.write(usage)
    return 0
  }
  let options: Options
  try {
    options = read([...args])
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n\n${usage}`)
    return 2
  }
  return run(options)
}

/** The whole number that is given for an option. */
export function whole<N extends string>(
  values: Readonly<Record<N, string>>,
  name: N,
  least: number,
): number {
  const number = Number(values[name])
  if (values[name] !== '' && Number.isSafeInteger(number) && number >= least) return number
  throw new Error(`--${name} must be a whole number from ${least} on, not '${values[name]}'`)
}

/** The words of a list with commas between, each of which must be one of `all`. */
export function some<T extends string>(all: readonly T[], name: string, list: string): T[] {
  return list.split(',').map(text => {
    const found = all.find(it => it === text.trim())
    if (found) return found
    throw new Error(`--${name}: there is no '${text}'`)
  })
}
