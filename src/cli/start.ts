// npm start: a cluster of three agents on this machine, and the example framework on it.

import { defineFlags, flag } from '../base/flags.ts'
import type { Cluster } from './cluster/cluster.ts'
import { clusterFlags, clusterOptions, printLine, withCluster } from './cluster/local.ts'
import { main } from './shell/main.ts'
import { Progress } from './cluster/progress.ts'

const flags = defineFlags({
  ...clusterFlags,
  num_agents: flag.integer({ help: 'Number of agents to start.', default: 3, min: 1, max: 64 }),
  total_tasks: flag.integer({
    help: 'Number of tasks that the example framework runs.',
    default: 40,
    min: 1,
  }),
  task_duration: flag.duration({ help: 'Duration of each task.', default: 2_000 }),
})

/** Minimum time between two lines about the progress, if the output is not a terminal. */
const LINE_INTERVAL_MS = 500
const FIRST_LINE_MS = 20

await main({
  name: 'npm start --',
  summary: 'Run a local cluster and the example framework until Ctrl-C.',
  flags,
  run: (options, { warnings }) => {
    for (const warning of warnings) printLine(warning)
    const { num_agents, total_tasks, task_duration } = options
    return withCluster(clusterOptions(options), async (cluster, interrupted) => {
      printLine(`One master and ${num_agents} agents are running; logs: ${cluster.workDir}/*.log`)
      printLine(`Dashboard: http://${cluster.master}`)
      printLine('')
      printLine(`The example framework runs ${total_tasks} tasks (examples/test-framework):`)
      const args = [`--total_tasks=${total_tasks}`, `--task_duration=${task_duration}ms`]
      const status = await runExample(cluster, total_tasks, args, interrupted)
      if (status === undefined) return 0
      printLine('')
      printLine(status === 0 ? 'All tasks have finished.' : 'Not all tasks have finished.')
      printLine(`The cluster is still running: http://${cluster.master}   Try in another terminal:`)
      printLine(
        `  node_modules/.bin/mesos-execute --master=${cluster.master} --name=hello --command='echo hi; sleep 1'`,
      )
      printLine(`  node_modules/.bin/test-framework ${cluster.master}`)
      printLine('Press Ctrl-C to stop it.')
      return status
    })
  },
})

/** Resolves to the framework's exit status, or to undefined if the user interrupted it. */
async function runExample(
  cluster: Cluster,
  total: number,
  args: readonly string[],
  interrupted: Promise<void>,
): Promise<number | undefined> {
  const progress = new Progress(total)
  const show = process.stdout.isTTY ? showBar(progress) : showLines(progress)
  const child = cluster.run(
    'example',
    'examples/test-framework/main.js',
    [cluster.master, ...args],
    line => {
      if (progress.take(line)) show()
    },
  )
  const ended = await Promise.race([child.ended, interrupted.then(() => undefined)])
  if (process.stdout.isTTY) printLine('')
  if (ended === undefined) return undefined
  if (ended !== 0) printLine(child.lastWords())
  return ended === 0 ? 0 : 1
}

function showBar(progress: Progress): () => void {
  return () => process.stdout.write(`\r${progress.bar()}`)
}

function showLines(progress: Progress): () => void {
  let timer: NodeJS.Timeout | undefined
  let shown = ''
  const show = (): void => {
    timer = undefined
    if (progress.text() !== shown) printLine(progress.text())
    shown = progress.text()
  }
  return () => {
    // The first line comes soon, to show how tasks start. The last one comes before any other message.
    timer ??= setTimeout(show, shown === '' ? FIRST_LINE_MS : LINE_INTERVAL_MS)
    if (!progress.done) return
    clearTimeout(timer)
    show()
  }
}
