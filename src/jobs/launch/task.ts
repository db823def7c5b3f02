// Builds the task for a run.

import type { Offer, TaskRequest } from '../../framework/framework.ts'
import type { Job } from '../definition/job.ts'
import { type Run, taskIdOf } from '../runs/run.ts'
import { containerInfo } from './container.ts'

type Command = NonNullable<TaskRequest['command']>

export function taskOf(job: Job, run: Run, offer: Pick<Offer, 'hostname'>): TaskRequest {
  const id = taskIdOf(run)
  const seconds = job.maxCompletionTime
  const command = commandOf(job, run, environmentOf(job, run, offer.hostname))
  const data = job.taskInfoData || `${job.executorFlags}|${job.command}`
  return {
    name: `ChronosTask:${job.name}`,
    task_id: { value: id },
    needs: { cpus: job.cpus, mem: job.mem, disk: job.disk },
    ...(job.executor === ''
      ? { command }
      : {
          executor: {
            executor_id: { value: `executor:${id}`.slice(0, MAX_ID) },
            command: { ...command, value: job.executor, shell: true, arguments: [] },
            needs: {},
          },
          data: Buffer.from(data).toString('base64'),
        }),
    ...(job.container && { container: containerInfo(job.container) }),
    ...(seconds > 0 && { max_completion_time: { nanoseconds: seconds * 1e9 } }),
  }
}

const MAX_ID = 255

function commandOf(job: Job, run: Run, environment: Record<string, string>): Command {
  const runArguments = run.arguments ?? ''
  const program = commandFromUrl(job.command)
  const variables = Object.entries(environment).map(([name, value]) => ({
    name,
    type: 'VALUE' as const,
    value,
  }))
  const files = job.fetch.map(({ uri, ...how }) => ({ value: uri, ...how }))
  const common = {
    environment: { variables },
    user: job.runAsUser,
    uris: program ? [...files, program.file] : files,
  }
  const value = program?.command ?? job.command
  if (!job.shell) {
    const words = runArguments.split(/\s+/).filter(word => word !== '')
    return { ...common, shell: false, value, arguments: [...job.arguments, ...words] }
  }
  const line = [value, ...job.arguments, runArguments].filter(part => part !== '').join(' ')
  return { ...common, shell: true, value: line }
}

/** If the command starts with a URL, that file is fetched and executed. */
function commandFromUrl(command: string) {
  const [, uri, name, rest = ''] =
    /^((?:https?|ftps?):\/\/\S*\/([^\s/?#]+)\S*)(.*)$/s.exec(command) ?? []
  if (uri === undefined || name === undefined) return undefined
  return { command: `./${name}${rest}`, file: { value: uri, executable: true, output_file: name } }
}

/** The scheduler's variables override the job's. */
function environmentOf(job: Job, run: Run, host: string): Record<string, string> {
  const jobVariables = job.environmentVariables.map(({ name, value }) => [name, value])
  const id = taskIdOf(run)
  return {
    ...Object.fromEntries(jobVariables),
    MESOS_TASK_ID: id,
    mesos_task_id: id,
    HOST: host,
    CHRONOS_JOB_NAME: job.name,
    CHRONOS_JOB_OWNER: job.owner,
    CHRONOS_JOB_RUN_TIME: String(run.dueMs),
    CHRONOS_JOB_RUN_ATTEMPT: String(run.attempt),
    CHRONOS_RESOURCE_CPU: String(job.cpus),
    CHRONOS_RESOURCE_MEM: String(job.mem),
    CHRONOS_RESOURCE_DISK: String(job.disk),
  }
}
