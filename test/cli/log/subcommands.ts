// The subcommands of mesos-log, which loads them lazily.

import { backupCommand } from '../../../src/cli/log/backup/backup.ts'
import { restoreCommand } from '../../../src/cli/log/backup/restore.ts'
import { benchmarkCommand } from '../../../src/cli/log/benchmark/benchmark.ts'
import { diffCommand } from '../../../src/cli/log/inspect/diff.ts'
import { dumpStateCommand } from '../../../src/cli/log/inspect/dump-state.ts'
import { exportCommand } from '../../../src/cli/log/inspect/export.ts'
import { readCommand } from '../../../src/cli/log/inspect/read.ts'
import { replayCommand } from '../../../src/cli/log/inspect/replay.ts'
import { statCommand } from '../../../src/cli/log/inspect/stat.ts'
import { verifyCommand } from '../../../src/cli/log/inspect/verify.ts'
import { initializeCommand } from '../../../src/cli/log/replica/initialize.ts'
import { membersCommand } from '../../../src/cli/log/replica/members.ts'
import { relocateCommand } from '../../../src/cli/log/replica/relocate.ts'
import { replicaCommand } from '../../../src/cli/log/replica/replica.ts'
import type { AnyCommand } from '../../../src/cli/shell/main.ts'

export const LOG_COMMANDS: readonly AnyCommand[] = [
  backupCommand,
  benchmarkCommand,
  diffCommand,
  dumpStateCommand,
  exportCommand,
  initializeCommand,
  membersCommand,
  readCommand,
  relocateCommand,
  replayCommand,
  replicaCommand,
  restoreCommand,
  statCommand,
  verifyCommand,
]
