// Protobuf's integers, which are numbers in this program.

export type Integer = 'int32' | 'uint32' | 'int64' | 'uint64'

interface Range {
  readonly least: number
  readonly most: number
}

/** A JavaScript number has only 53 significant bits, so the upper bounds for 64 bits are slightly below the largest integers. */
const RANGES: Readonly<Record<Integer, Range>> = {
  int32: { least: -(2 ** 31), most: 2 ** 31 - 1 },
  uint32: { least: 0, most: 2 ** 32 - 1 },
  int64: { least: -(2 ** 63), most: 2 ** 63 - 1024 },
  uint64: { least: 0, most: 2 ** 64 - 2048 },
}

/** Returns a function that truncates a number to an integer, and clamps it to the range of the type. */
export function fitting(type: Integer): (value: number) => number {
  const { least, most } = RANGES[type]
  return value => {
    const whole = Math.trunc(value) || 0
    return whole < least ? least : whole > most ? most : whole
  }
}
