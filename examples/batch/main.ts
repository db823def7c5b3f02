// Runs a batch of two jobs.
//
//     node dist/examples/batch/main.js 127.0.0.1:5050

import { masterFromCommandLine, runScheduler } from 'mesos-ts'
import { Batch } from './batch.ts'

const master = masterFromCommandLine({ name: 'batch', summary: 'Runs a few jobs, with retries.' })
const batch = new Batch({ master, framework: { name: 'batch' } })
for (const [name, command] of Object.entries({
  easy: 'echo done',
  // MESOS_EXECUTOR_ID is the id of the task, so this command fails on its first attempt.
  moody: '[ $MESOS_EXECUTOR_ID != moody.1 ]',
})) {
  batch.run({ name, command, attempt: 1 })
}
const status = await runScheduler(batch)
process.exitCode = batch.hasFailed ? 1 : status
