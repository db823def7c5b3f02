// The schedulers of services and jobs under faults.

import t from 'tap'
import { testSeeds } from './sim/seeds.ts'

testSeeds(t, 1, 25)
