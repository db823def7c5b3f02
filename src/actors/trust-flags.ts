// The examples of the first release import this path.

export { trustFlags } from './trust/trust-flags.ts'
