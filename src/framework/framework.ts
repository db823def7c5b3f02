// Everything that an author of a framework needs, in one import. docs/developing/frameworks.md explains it.
//
// A framework is a scheduler, which decides what runs where, and sometimes an executor of its own, which runs it. Objects have
// the shapes of the Mesos v1 API (src/messages), so the documentation of Mesos on Offer, TaskInfo and TaskStatus applies.

export type { AgentInfo } from '../messages/agent.ts'
export type { FrameworkInfo } from '../messages/framework.ts'
export type { Offer } from '../messages/offer.ts'
export { isTerminal, type TaskState, type TaskStatus } from '../messages/status.ts'
export type { ExecutorInfo, TaskInfo } from '../messages/task.ts'
export { masterFromCommandLine, type ProgramHelp } from './process/command-line.ts'
export type { FrameworkDescription } from './description.ts'
export { Executor, type ExecutorEnvironment, type StatusUpdate } from './executor.ts'
export { fits, type Needs, pack, type TaskRequest, taskFromOffer } from './packing.ts'
export { runExecutor, type RunOptions, runScheduler } from './run.ts'
export { whyNotRunnable } from './runnable.ts'
export { Scheduler, type SchedulerErrorCode, type SchedulerOptions } from './scheduler.ts'
export { TaskQueue } from './task-queue.ts'
export {
  giveBack,
  launchOnNewVolume,
  launchOnVolume,
  volumeIn,
  type VolumeRequest,
} from './volumes.ts'
