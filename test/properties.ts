// fast-check with a fixed seed, so that a property test tries the same cases in every run. `MESOS_TEST_SEED` chooses other cases.

import fc from 'fast-check'

const seed = process.env['MESOS_TEST_SEED'] ?? '1'
if (!/^\d{1,9}$/.test(seed)) throw new Error(`MESOS_TEST_SEED must be a number, not '${seed}'.`)

fc.configureGlobal({
  seed: Number(seed),
  includeErrorInReport: true,
  // Without this, arrays and strings have about ten elements at most, whatever their `maxLength` is.
  defaultSizeToMaxWhenMaxSpecified: true,
})

export { default } from 'fast-check'
