// Real containers outlive a real process that launched them, and the next one learns how they ended.

import {
  LINUX,
  POSIX,
  provesEnds,
  provesLostRecords,
  provesRest,
  WITHOUT_NAMESPACES,
} from './adoption-cases.ts'

for (const launcher of [POSIX, LINUX, WITHOUT_NAMESPACES]) provesEnds(launcher)
for (const launcher of [POSIX, LINUX]) provesRest(launcher, 1)
provesLostRecords()
