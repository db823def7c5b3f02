// A few seeds of kills.long.test.ts.

import { seeds } from '../seeds.ts'
import { killSchedulers } from './kills.ts'

killSchedulers(seeds(3, 100))
