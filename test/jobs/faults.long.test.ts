// Scheduler, master and agents crash at random times, over many seeds.

import { seeds } from '../seeds.ts'
import { injectFaults } from './faults.ts'

injectFaults(seeds(3, 100))
