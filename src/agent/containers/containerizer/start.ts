// Creates the Mesos containerizer from the flags, and checks that the host supports it.

import { SystemAccounts } from '../../machine/accounts.ts'
import { makeTraversable } from '../../machine/disk/traversal.ts'
import { volumeAccess } from '../../machine/volume-access.ts'
import { runProgram } from '../../machine/processes/run-program.ts'
import { createEscapeCgroups } from '../../machine/processes/systemd-escape.ts'
import { programAt } from '../../machine/programs.ts'
import { AgentGuard } from '../guard/agent-guard.ts'
import { newToken } from '../guard/runtime-token.ts'
import { startProvisioner } from '../images/start.ts'
import { CgroupTree } from '../launchers/linux/cgroup-tree.ts'
import { LinuxLauncher } from '../launchers/linux/linux-launcher.ts'
import { linuxPrograms } from '../launchers/linux/programs.ts'
import { checkCgroups } from '../launchers/linux/preflight.ts'
import { PosixLauncher } from '../launchers/posix/posix-launcher.ts'
import { startLogger } from '../logger/start.ts'
import { VolumeUse } from '../spec/volume-use.ts'
import { WebClient } from '../transfer/client.ts'
import { Containerizer } from './containerizer.ts'
import { startIsolators } from './start-isolators.ts'
import type { ContainerizerStart } from './start-options.ts'

/** Rejects with a `UserError` if the machine lacks something that the flags ask for. Nothing runs then. */
export async function startContainerizer(start: ContainerizerStart): Promise<Containerizer> {
  const { flags, runtimeDir, workDir, token = newToken(), recoveryTimeoutMs, clock, log } = start
  const { web = new WebClient({}), metrics, runtime, resume } = start
  const { cgroups_hierarchy: hierarchy, cgroups_root: root } = flags
  const linux =
    start.launcher === 'linux'
      ? { tree: CgroupTree.open({ hierarchy, root }), programs: linuxPrograms() }
      : undefined
  const isolators = await startIsolators({ ...start, token }, linux?.tree)
  const provisioner =
    workDir === undefined
      ? undefined
      : await startProvisioner({ flags, workDir, web, runtime, log, ...(metrics && { metrics }) })
  const joinFiles = createEscapeCgroups({ isEnabled: flags.systemd_enable_support, root, log })
  const logger = await startLogger({ flags, runtimeDir, token, joinFiles, log })
  const setpriv = programAt('setpriv')
  const closed = workDir !== undefined && isRoot() ? makeTraversable(workDir) : []
  if (closed.length > 0) {
    log.warn(
      { closed },
      'tasks of other users cannot reach their sandboxes; run chmod o+x on these directories',
    )
  }
  if (programAt('rm') === undefined) {
    const needed = 'coreutils 6.6 or newer: this rm has no option --one-file-system'
    log.error({ needed }, 'cannot remove old sandboxes and checkpoints')
  }
  const common = {
    isCpuBounded: flags.cgroups_enable_cfs,
    isolators,
    logger,
    accounts: new SystemAccounts(() => clock.now()),
    volumes: start.volumes ?? new VolumeUse(volumeAccess(workDir ?? runtimeDir)),
    ...(setpriv !== undefined && { setpriv }),
    run: runProgram,
    ...(provisioner && { provisioner }),
    ...(metrics && {
      destroyErrors: metrics.counter(
        'containerizer/mesos/container_destroy_errors',
        'Number of errors while cleaning up containers.',
      ),
    }),
    ...(start.fetch && { fetch: start.fetch }),
    resume,
    clock,
    log,
  }
  const guardOptions = {
    runtimeDir,
    log,
    token,
    joinFiles,
    ...(recoveryTimeoutMs !== undefined && { recoveryTimeoutMs }),
  }
  if (!linux) {
    const launcher = await PosixLauncher.start({ ...guardOptions, logger })
    return new Containerizer({ launcher, exposure: 'links', ...common })
  }
  const { tree, programs } = linux
  const controllers = [...new Set(isolators.flatMap(isolator => isolator.controllers ?? []))]
  await checkCgroups(tree, controllers, isolators)
  const launcher = new LinuxLauncher({
    programs,
    logger,
    guard: await AgentGuard.start({ ...guardOptions, removes: tree.roots(controllers) }),
    tree,
    controllers,
    destroyTimeoutMs: flags.cgroups_destroy_timeout,
    log,
  })
  const activity = activityIn(tree, controllers)
  return new Containerizer({
    launcher,
    exposure: 'mounts',
    ...common,
    ...(activity && { activity }),
  })
}

const isRoot = (): boolean => process.geteuid?.() === 0

/** Reads how much CPU time a container has had so far; undefined without a controller that counts it. */
function activityIn(
  tree: CgroupTree,
  controllers: readonly string[],
): ((containerId: string) => Promise<string>) | undefined {
  const [controller, file] = tree.version === 2 ? ['cpu', 'cpu.stat'] : ['cpuacct', 'cpuacct.usage']
  if (!controllers.includes(controller)) return undefined
  return containerId => tree.of(containerId, controller).read(file)
}
