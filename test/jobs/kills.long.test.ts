// The job scheduler is killed at random times, over many seeds.

import { seeds } from '../seeds.ts'
import { killSchedulers } from './kills.ts'

killSchedulers(seeds(3, 100))
