// Details of a single task: the master asks the task's agent for the command, and answers the rest itself.

import * as v from 'valibot'
import { call, protocol } from '../actors/protocol.ts'
import { FrameworkID, TaskID } from './ids.ts'
import { double, flag, message, oneOf, optional, repeated, text, unsigned } from './schema.ts'

/** A command as everybody may see it. */
export const ShownCommand = message({
  /** A line for the shell, or the program if `shell` is false. */
  value: optional(text),
  shell: flag,
  /** The program's whole argv. */
  arguments: repeated(text),
  user: optional(text),
  /** The value of a secret is left out. */
  environment: repeated(message({ name: text, value: optional(text) })),
  uris: repeated(text),
})
export type ShownCommand = v.InferOutput<typeof ShownCommand>

/** Served by the agent, beside `agent.master`. An agent of an earlier version refuses the call. */
export const AgentTasks = protocol('agent.tasks', {
  /** `command` is absent if the agent does not know the task, or if only the task's executor knows the command. */
  command: call(
    message({ framework_id: FrameworkID, task_id: TaskID }),
    message({ command: optional(ShownCommand) }),
  ),
})

/** A time at which something will happen to the task automatically. */
export const Deadline = message({
  /** Seconds since the epoch. */
  time: double,
  what: oneOf(['kill', 'completion', 'failover', 'maintenance']),
  /** Description for people, in a sentence. */
  text,
})
export type Deadline = v.InferOutput<typeof Deadline>

/** The master's answer to `GET /task`, beside `task`, which is as in `/tasks`. */
export const TaskDetails = message({
  framework: text,
  hostname: optional(text),
  port: optional(unsigned),
  command: optional(ShownCommand),
  /** Why the command is not known. */
  no_command: optional(text),
  deadlines: v.array(Deadline),
})
export type TaskDetails = v.InferOutput<typeof TaskDetails>
