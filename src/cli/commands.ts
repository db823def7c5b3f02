// All commands of `mesos`, by name. `mesos help`, shell completion and the usage text of `mesos task` are made from this table.

import type { AnyCommand } from './shell/main.ts'

export interface Entry {
  /** A few words for lists of commands. */
  readonly summary: string
  /** Commands are loaded only when they are called. */
  readonly load: () => Promise<AnyCommand>
}

export type Entries = Readonly<Record<string, Entry>>

/** Commands by topic, in the order in which `mesos help` lists them. A name has one word or two. */
export const TOPICS: Readonly<Record<string, Entries>> = {
  Tasks: {
    'task list': {
      summary: 'The tasks that run, or all.',
      load: async () => (await import('./task/commands.ts')).listCommand,
    },
    'task inspect': {
      summary: 'All that is known of a task: command, limits, use, statuses.',
      load: async () => (await import('./task/inspect.ts')).inspectCommand,
    },
    'task logs': {
      summary: 'What a task says, with -f until its end.',
      load: async () => (await import('./task/logs.ts')).logsCommand,
    },
    'task kill': {
      summary: 'Ends tasks.',
      load: async () => (await import('./task/kill.ts')).killCommand,
    },
    'task exec': {
      summary: "A command inside of a task's container.",
      load: async () => (await import('./task/commands.ts')).execCommand,
    },
    'task attach': {
      summary: "A task's output and terminal.",
      load: async () => (await import('./task/commands.ts')).attachCommand,
    },
    ps: {
      summary: 'The tasks that run, with the memory and processor time that they use.',
      load: async () => (await import('./desk/ps.ts')).psCommand,
    },
    top: {
      summary: 'The tasks that use most, live.',
      load: async () => (await import('./desk/top.ts')).topCommand,
    },
    ls: {
      summary: "What is in a task's sandbox.",
      load: async () => (await import('./desk/ls.ts')).lsCommand,
    },
    cat: {
      summary: "Files of a task's sandbox.",
      load: async () => (await import('./desk/cat.ts')).catCommand,
    },
    tail: {
      summary: 'The end of such files, with -f what is added to them.',
      load: async () => (await import('./desk/tail.ts')).tailCommand,
    },
    find: {
      summary: "Files in a task's sandbox, by their names.",
      load: async () => (await import('./desk/find.ts')).findCommand,
    },
  },
  Services: {
    deploy: {
      summary: 'Makes the services of a Compose file run.',
      load: async () => (await import('./services/deploy.ts')).deployCommand,
    },
    rollback: {
      summary: 'Takes them back to an earlier version.',
      load: async () => (await import('./services/rollback.ts')).rollbackCommand,
    },
    down: {
      summary: 'Removes the services of a stack, and keeps its volumes.',
      load: async () => (await import('./services/remove.ts')).downCommand,
    },
    'service list': {
      summary: 'The services, and what they wait for.',
      load: async () => (await import('./services/list.ts')).listCommand,
    },
    'service inspect': {
      summary: 'All that is known of a service.',
      load: async () => (await import('./services/list.ts')).inspectCommand,
    },
    'service logs': {
      summary: 'What its instances say.',
      load: async () => (await import('./services/logs.ts')).logsCommand,
    },
    'service scale': {
      summary: 'More instances, or fewer.',
      load: async () => (await import('./services/change.ts')).scaleCommand,
    },
    'service restart': {
      summary: 'Replaces all instances of a service.',
      load: async () => (await import('./services/change.ts')).restartCommand,
    },
    'service history': {
      summary: 'The versions of a service, with what each changed.',
      load: async () => (await import('./services/history.ts')).historyCommand,
    },
    'service rollback': {
      summary: 'Takes one service back to an earlier version.',
      load: async () => (await import('./services/change.ts')).rollbackCommand,
    },
    'service remove': {
      summary: 'Removes one service, and keeps its volumes.',
      load: async () => (await import('./services/remove.ts')).removeCommand,
    },
  },
  Jobs: {
    'job list': {
      summary: 'The jobs, and when they run next.',
      load: async () => (await import('./jobs/jobs.ts')).listCommand,
    },
    'job run': {
      summary: 'Runs a job now.',
      load: async () => (await import('./jobs/jobs.ts')).runCommand,
    },
    'job history': {
      summary: 'The runs of a job, and how they ended.',
      load: async () => (await import('./jobs/jobs.ts')).historyCommand,
    },
    'job logs': {
      summary: 'What the last run of a job said.',
      load: async () => (await import('./jobs/logs.ts')).logsCommand,
    },
    'job add': {
      summary: 'Adds jobs from files with their definitions, or changes them.',
      load: async () => (await import('./jobs/change.ts')).addCommand,
    },
    'job kill': {
      summary: 'Ends what runs of a job.',
      load: async () => (await import('./jobs/change.ts')).killCommand,
    },
    'job disable': {
      summary: 'Lets a job rest.',
      load: async () => (await import('./jobs/change.ts')).disableCommand,
    },
    'job enable': {
      summary: 'Lets it run again.',
      load: async () => (await import('./jobs/change.ts')).enableCommand,
    },
    'job delete': {
      summary: 'Deletes a job, and ends its tasks.',
      load: async () => (await import('./jobs/change.ts')).deleteCommand,
    },
  },
  Frameworks: {
    'framework list': {
      summary: 'The frameworks that are active, or all.',
      load: async () => (await import('./operator/frameworks.ts')).listCommand,
    },
    'framework inspect': {
      summary: 'What the master knows of a framework.',
      load: async () => (await import('./operator/frameworks.ts')).inspectCommand,
    },
    'framework teardown': {
      summary: 'Ends a framework for ever, with its tasks.',
      load: async () => (await import('./operator/frameworks.ts')).teardownCommand,
    },
  },
  Agents: {
    'agent list': {
      summary: 'The agents of the cluster.',
      load: async () => (await import('./operator/agents.ts')).listCommand,
    },
    'agent inspect': {
      summary: 'What the master knows of an agent.',
      load: async () => (await import('./operator/agents.ts')).inspectCommand,
    },
    'agent gone': {
      summary: 'Says that an agent never comes back.',
      load: async () => (await import('./operator/agents.ts')).goneCommand,
    },
    'agent drain': {
      summary: "Kills an agent's tasks and offers it no more. Also 'mesos drain'.",
      load: async () => (await import('./operator/service.ts')).drainCommand,
    },
    'agent deactivate': {
      summary: "Offers an agent no more; its tasks go on. Also 'mesos deactivate'.",
      load: async () => (await import('./operator/service.ts')).deactivateCommand,
    },
    'agent reactivate': {
      summary: "Offers an agent again. Also 'mesos reactivate'.",
      load: async () => (await import('./operator/service.ts')).reactivateCommand,
    },
    drain: {
      summary: "Kills an agent's tasks and offers it no more.",
      load: async () => (await import('./operator/service.ts')).drainCommand,
    },
    deactivate: {
      summary: 'Offers an agent no more; its tasks go on.',
      load: async () => (await import('./operator/service.ts')).deactivateCommand,
    },
    reactivate: {
      summary: 'Offers an agent again that was drained, or deactivated.',
      load: async () => (await import('./operator/service.ts')).reactivateCommand,
    },
  },
  Maintenance: {
    'maintenance schedule': {
      summary: 'What is planned, or a plan for some hosts.',
      load: async () => (await import('./operator/maintenance.ts')).scheduleCommand,
    },
    'maintenance start': {
      summary: 'Takes hosts down that are in the schedule.',
      load: async () => (await import('./operator/maintenance.ts')).startCommand,
    },
    'maintenance stop': {
      summary: 'Lets them come back.',
      load: async () => (await import('./operator/maintenance.ts')).stopCommand,
    },
    'maintenance status': {
      summary: 'Which hosts are to go down, or are down.',
      load: async () => (await import('./operator/maintenance.ts')).statusCommand,
    },
  },
  Sharing: {
    'role list': {
      summary: 'The roles, with what they use and have reserved.',
      load: async () => (await import('./operator/roles.ts')).rolesCommand,
    },
    quota: {
      summary: 'What roles are guaranteed, what they may use, and what they do use.',
      load: async () => (await import('./operator/sharing.ts')).quotaCommand,
    },
    weight: {
      summary: 'How the rest of the cluster is shared among roles.',
      load: async () => (await import('./operator/sharing.ts')).weightCommand,
    },
    reserve: {
      summary: 'Reserves resources of an agent for a role.',
      load: async () => (await import('./operator/reservations.ts')).reserveCommand,
    },
    unreserve: {
      summary: 'Ends reservations of a role on an agent.',
      load: async () => (await import('./operator/reservations.ts')).unreserveCommand,
    },
    'volume list': {
      summary: 'Lists persistent volumes, with their agents, usage and services.',
      load: async () => (await import('./volumes/list.ts')).listCommand,
    },
    'volume create': {
      summary: 'A volume of disk that is reserved for a role.',
      load: async () => (await import('./operator/volumes.ts')).createCommand,
    },
    'volume destroy': {
      summary: 'Destroys a volume with its data.',
      load: async () => (await import('./volumes/destroy.ts')).destroyCommand,
    },
    'volume backup': {
      summary: 'Writes a volume as a tar archive.',
      load: async () => (await import('./volumes/backup.ts')).backupCommand,
    },
    'volume restore': {
      summary: 'Fills a volume from a tar archive, also on another agent.',
      load: async () => (await import('./volumes/restore.ts')).restoreCommand,
    },
    'volume attach': {
      summary: 'Gives a service a kept volume, or gives a volume another name.',
      load: async () => (await import('./volumes/attach.ts')).attachCommand,
    },
    holdings: {
      summary: 'Reservations and volumes, and whether anybody is left who may use them.',
      load: async () => (await import('./operator/holdings.ts')).holdingsCommand,
    },
    'give-back': {
      summary: 'Gives back what is reserved for a role, with its volumes.',
      load: async () => (await import('./operator/holdings.ts')).giveBackCommand,
    },
  },
  Cluster: {
    doctor: {
      summary: 'What is wrong with the cluster, and what to do.',
      load: async () => (await import('./operator/doctor.ts')).doctorCommand,
    },
    state: {
      summary: 'All that the leading master knows, as JSON.',
      load: async () => (await import('./desk/state.ts')).stateCommand,
    },
    scp: {
      summary: 'Copies files of this machine to all agents.',
      load: async () => (await import('./desk/scp.ts')).scpCommand,
    },
    why: {
      summary: 'What a framework, role, agent or task is offered, and what keeps the rest from it.',
      load: async () => (await import('./operator/why.ts')).whyCommand,
    },
    events: {
      summary: 'What happens in the cluster, as it happens.',
      load: async () => (await import('./operator/events.ts')).eventsCommand,
    },
    resolve: {
      summary: 'The address of the leading master, of several or by ZooKeeper.',
      load: async () => (await import('./operator/resolve.ts')).resolveCommand,
    },
    actors: {
      summary:
        'The actors of a process: what waits in their mailboxes, what they were served last.',
      load: async () => (await import('./operator/actors.ts')).actorsCommand,
    },
    config: {
      summary: 'Which master is asked, and where that is set.',
      load: async () => (await import('./operator/config.ts')).configCommand,
    },
    'config show': {
      summary: 'The configuration file.',
      load: async () => (await import('./operator/config.ts')).showCommand,
    },
    completion: {
      summary: 'Completion for bash, zsh and fish.',
      load: async () => (await import('./shell/completion.ts')).completionCommand,
    },
  },
}

export const COMMANDS: Entries = Object.assign({}, ...Object.values(TOPICS))
