// Sums of scalar resources for lists and summaries: memory and disk in MB. They are kept in whole thousandths, so that subtracting all that was added
// leaves exactly 0.

import type { ListedAmounts } from '../../messages/list.ts'
import type { Resource } from '../../messages/resource.ts'
import { fromMilli, toMilli } from '../../resources/milli.ts'
import type { Resources } from '../../resources/resources.ts'

const NAMES = ['cpus', 'gpus', 'mem', 'disk'] as const

export const NO_AMOUNTS: ListedAmounts = { cpus: 0, gpus: 0, mem: 0, disk: 0 }

export class Sums {
  #cpus = 0
  #gpus = 0
  #mem = 0
  #disk = 0

  /** `times`: -1 takes the amounts away again. */
  add({ cpus, gpus, mem, disk }: ListedAmounts, times: 1 | -1 = 1): void {
    this.#cpus += times * toMilli(cpus)
    this.#gpus += times * toMilli(gpus)
    this.#mem += times * toMilli(mem)
    this.#disk += times * toMilli(disk)
  }

  get amounts(): ListedAmounts {
    return {
      cpus: fromMilli(this.#cpus),
      gpus: fromMilli(this.#gpus),
      mem: fromMilli(this.#mem),
      disk: fromMilli(this.#disk),
    }
  }
}

/** Non-revocable amounts, as `/state` shows them: revocable resources have names of their own there. */
export function ownAmounts(resources: Resources): ListedAmounts {
  const own = resources.isCommon ? resources : resources.nonRevocable()
  return {
    cpus: own.get('cpus'),
    gpus: own.get('gpus'),
    mem: own.get('mem'),
    disk: own.get('disk'),
  }
}

/** A task's resources, revocable or not. */
export function amountsOf(list: readonly Resource[] | undefined): ListedAmounts {
  const out = { ...NO_AMOUNTS }
  for (const { name, scalar } of list ?? []) {
    const known = NAMES.find(one => one === name)
    if (known && scalar) out[known] = fromMilli(toMilli(out[known]) + toMilli(scalar.value))
  }
  return out
}
