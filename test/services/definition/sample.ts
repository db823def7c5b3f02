// Definitions as people write them: in old forms and new ones, by hand, from templates and from
// user interfaces.

import type { ReadOptions } from '../../../src/services/definition/options.ts'

export interface Sample {
  readonly json: object
  readonly options?: Partial<ReadOptions>
  /** Parts of the app that is read. */
  readonly app: object
  /** Places that are warned of. */
  readonly warned?: readonly string[]
}

export const port = (containerPort: number, others: object = {}): object => ({
  containerPort,
  hostPort: 0,
  servicePort: 0,
  protocol: 'tcp',
  labels: {},
  networkNames: [],
  ...others,
})
export const check = (others: object): object => ({
  gracePeriodSeconds: 300,
  intervalSeconds: 60,
  timeoutSeconds: 20,
  maxConsecutiveFailures: 3,
  delaySeconds: 15,
  ...others,
})
export const BRIDGE = [{ mode: 'container/bridge' }]
export const HOST = [{ mode: 'host' }]
