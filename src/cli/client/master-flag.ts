// The flag `--master` of commands for operators.

import { flag } from '../../base/flags.ts'
import { whyNoMasters } from '../../detector/location.ts'

export const masterFlag = flag.string({
  help: 'Address of any master (host:port), a comma-separated list of them, or zk://host:port/path.',
  default: '127.0.0.1:5050',
  validate: whyNoMasters,
})
