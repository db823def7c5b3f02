// mesos-master: the process of a master.

import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Runtime } from '../../actors/runtime/runtime.ts'
import { messageOf, UserError } from '../../base/errors.ts'
import { majorityOf } from '../../log/members/quorum.ts'
import type { ZooKeeperMasters } from '../../detector/location.ts'
import { masterConfig, type MasterFlags, masterFlags } from '../../master/flags.ts'
import { masterAddresses } from '../../messages/master-address.ts'
import { parseZooKeeperUrl } from '../../zookeeper/url.ts'
import type { Command } from '../shell/main.ts'
import { foreignToMaster } from './foreign-flags.ts'
import { JournalFiles } from './journal-files.ts'
import { measureDisk } from './process-metrics.ts'
import { serve } from './server.ts'
import { checkDirectory } from './work-dir.ts'

export const masterCommand: Command<typeof masterFlags> = {
  name: 'mesos-master',
  summary:
    'Run a master, which tracks the agents of a cluster and offers their resources to frameworks.',
  flags: masterFlags,
  foreign: foreignToMaster,
  examples: [
    'mesos-master --ip=127.0.0.1 --work_dir=/var/lib/mesos',
    'mesos-master --ip=10.0.0.1 --work_dir=/var/lib/mesos --zk=zk://10.0.0.7:2181/mesos --quorum=2',
  ],
  check: ({ registry, work_dir, masters, quorum, zk }) => {
    const problems: string[] = []
    if (registry === 'replicated_log' && work_dir === undefined) {
      problems.push(
        "Flag '--work_dir' is required: the directory that stores the registry. Pass for example " +
          "'--work_dir=/var/lib/mesos' or set MESOS_WORK_DIR.",
      )
    }
    if (registry === 'in_memory' && masters !== undefined) {
      problems.push(
        "Flag '--masters' requires '--registry=replicated_log': masters replicate the registry on disk.",
      )
    }
    if (zk !== undefined) return [...problems, ...problemsWithZk(registry, masters, quorum)]
    const size = masterAddresses(masters ?? '')?.length ?? 1
    const majority = majorityOf(size)
    if (quorum !== undefined && (quorum < majority || quorum > size)) {
      problems.push(
        `Flag '--quorum': ${quorum} is invalid for ${size} masters; it must be from ${majority} (the default) to ${size}.`,
      )
    }
    return problems
  },
  run: async (flags, { warnings }) => {
    const workDir = flags.registry === 'replicated_log' ? flags.work_dir : undefined
    if (workDir !== undefined) checkDirectory('work_dir', workDir)
    const { whitelist } = flags
    if (whitelist !== undefined) {
      await readFile(whitelist).catch((error: unknown) => {
        throw new UserError('path_missing', `Flag '--whitelist': ${messageOf(error)}.`)
      })
    }
    return serve('master', flags, warnings, async ({ runtime, log, logTail, hostname }) => {
      const [{ FileStorage, Log, Members }, { startMaster }, { dashboard, dashboardDirectory }] =
        await Promise.all([
          import('../../log/log.ts'),
          import('../../master/start.ts'),
          import('./dashboard.ts'),
        ])
      if (workDir !== undefined) measureDisk(runtime.metrics, workDir)
      const storage =
        workDir &&
        new FileStorage({
          directory: join(workDir, 'replicated_log'),
          retainBytes: flags.log_retention,
        })
      const masters = masterAddresses(flags.masters ?? '')
      const quorum = flags.quorum ?? majorityOf(masters?.length ?? 1)
      const zookeeper = await zookeeperOf(flags)
      const members = zookeeper ? Members.live(quorum) : Members.fixed(masters ?? [], quorum)
      const registryLog = storage
        ? await Log.open({
            storage,
            replicas: members,
            self: runtime.address,
            autoInitialize: flags.log_auto_initialize,
          })
        : undefined
      startMaster(runtime, {
        logTail,
        ...(workDir !== undefined && {
          journal: new JournalFiles({
            directory: join(workDir, 'kept_tails'),
            maxBytes: flags.kept_tails,
            onError: error =>
              log.warn({ error }, 'failed to persist the last output of failed tasks'),
            now: () => runtime.clock.now(),
          }),
        }),
        config: masterConfig(flags),
        hostname,
        log: registryLog,
        ...(whitelist !== undefined && { whitelist: () => readFile(whitelist, 'utf8') }),
        ...(masters && { masters: members }),
        ...(zookeeper && { zookeeper }),
        ...(zookeeper && registryLog && { replicas: { members, quorum } }),
      })
      for (const [path, asset] of dashboard(dashboardDirectory)) runtime.provide(path, asset)
      const port = runtime.address.split(':').at(-1)
      void leading(runtime).then(serves => {
        if (serves) log.info(`dashboard: http://${hostname}:${port}`)
      })
    })
  },
}

async function zookeeperOf(flags: MasterFlags): Promise<ZooKeeperMasters | undefined> {
  if (flags.zk === undefined) return undefined
  const { openSession } = await import('../../zookeeper/library.ts')
  return {
    url: parseZooKeeperUrl(flags.zk),
    sessionTimeoutMs: flags.zk_session_timeout,
    open: openSession,
  }
}

function problemsWithZk(
  registry: 'replicated_log' | 'in_memory',
  masters: string | undefined,
  quorum: number | undefined,
): string[] {
  const problems: string[] = []
  if (masters !== undefined) {
    problems.push("Flags '--zk' and '--masters' are mutually exclusive.")
  }
  if (registry === 'replicated_log' && quorum === undefined) {
    problems.push(
      "Flag '--quorum' is required with '--zk': more than half of all masters, for example '--quorum=2' for three.",
    )
  }
  return problems
}

const POLL_MS = 5

/** Resolves to true when the master has read its registry, and to false if it ends before. While it recovers, the master returns 503. */
async function leading(runtime: Runtime): Promise<boolean> {
  const query = new URLSearchParams()
  const request = {
    method: 'GET',
    path: '/flags',
    query,
    headers: {},
    body: new Uint8Array(),
    principal: 'mesos-master',
  }
  while (runtime.actors.length > 0) {
    const { status } = await runtime.http(request)
    // Other statuses end the wait too: 403 comes from the firewall, and 307 means that another master leads.
    if (status !== 503) return true
    await new Promise(resolve => setTimeout(resolve, POLL_MS))
  }
  return false
}
