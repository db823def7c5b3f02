// A few seeds of faults.long.test.ts.

import { seeds } from '../seeds.ts'
import { breakEverything } from './faults.ts'

breakEverything(seeds(3, 100))
