// A few seeds of faults.long.test.ts.

import { seeds } from '../seeds.ts'
import { injectFaults } from './faults.ts'

injectFaults(seeds(3, 100))
