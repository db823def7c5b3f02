// Scheduler, master and agents crash at random times, over many seeds.

import { seeds } from '../seeds.ts'
import { breakEverything } from './faults.ts'

breakEverything(seeds(3, 100))
