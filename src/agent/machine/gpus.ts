// Nvidia's GPUs, as their driver shows them.

import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { UserError } from '../../base/errors.ts'

/** Where the driver has its files. */
export interface GpuFiles {
  readonly devices: string
  readonly driver: string
}

const USUAL: GpuFiles = { devices: '/dev', driver: '/proc/driver/nvidia/gpus' }

/** Every program that uses a GPU needs these, too. */
const CONTROL = ['nvidiactl', 'nvidia-uvm', 'nvidia-uvm-tools']

export interface Gpus {
  /** Paths of the device files, one for each GPU, in the order of nvidia-smi(1). */
  readonly devices: readonly string[]
  readonly control: readonly string[]
}

/** The GPUs with these numbers, or all. Throws a `UserError` if the host lacks one. */
export function findGpus(wanted: readonly number[] | undefined, files: GpuFiles = USUAL): Gpus {
  const all = minors(files).map(minor => `${files.devices}/nvidia${minor}`)
  const devices = (wanted ?? all.map((_, index) => index)).map(number => {
    const path = all[number]
    if (path !== undefined && existsSync(path)) return path
    throw new UserError(
      'not_found',
      `GPU ${number} of --nvidia_gpu_devices does not exist: the driver reports ${all.length}.`,
      {
        hint: 'List the GPUs and their numbers with nvidia-smi, and check that the driver is loaded.',
      },
    )
  })
  const control = CONTROL.map(name => `${files.devices}/${name}`).filter(path => existsSync(path))
  return { devices, control }
}

/** The numbers in the names of the device files. GPUs are counted by their places on the bus, which these numbers need not follow. */
function minors({ devices, driver }: GpuFiles): readonly number[] {
  try {
    return readdirSync(driver)
      .toSorted()
      .map(place => {
        const text = readFileSync(`${driver}/${place}/information`, 'utf8')
        return Number(/^Device Minor:\s*(\d+)/m.exec(text)?.[1])
      })
  } catch {
    const names = readdirSync(devices).flatMap(name => /^nvidia(\d+)$/.exec(name)?.[1] ?? [])
    return names.map(Number).toSorted((one, other) => one - other)
  }
}
