// Device files, by the numbers that the kernel knows devices by.

import { statSync } from 'node:fs'
import { UserError } from '../../base/errors.ts'

const MINOR_BITS = 0xffn
const MAJOR_BITS = 0xfffn

/** `c 1:3` or `b 8:0`, as the devices controller names the device of a file. `flag`: where the path was given, for the error. */
export function deviceName(path: string, flag?: string): string {
  const found = statSync(path, { throwIfNoEntry: false })
  if (!found || (!found.isCharacterDevice() && !found.isBlockDevice())) {
    throw new UserError(
      'invalid_value',
      `'${path}'${flag === undefined ? '' : ` of ${flag}`} is not a device.`,
    )
  }
  const device = BigInt(found.rdev)
  const major = ((device >> 8n) & MAJOR_BITS) | ((device >> 32n) & ~MAJOR_BITS)
  const minor = (device & MINOR_BITS) | ((device >> 12n) & ~MINOR_BITS)
  return `${found.isBlockDevice() ? 'b' : 'c'} ${major}:${minor}`
}
