// Re-exports for a released import path. Only the files of `process/` do I/O.

export { runExecutor, type RunOptions, runScheduler } from './process/run.ts'
