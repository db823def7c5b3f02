// Runs MariaDB on a persistent volume, which outlives the task, the agent's process and this
// scheduler.
//
// Reservations belong to the role, so the scheduler finds its volume after a restart without
// storing any state.

import {
  isTerminal,
  launchOnNewVolume,
  launchOnVolume,
  type Offer,
  Scheduler,
  type TaskInfo,
  type TaskRequest,
  type TaskStatus,
  volumeIn,
} from 'mesos-ts'

const RECONCILE_MS = 60_000

const VOLUME = { id: 'mariadb', path: 'data', size: 512 }

/** Clients come through the socket in the volume. Its path is relative to the data, because the path of a socket has 107 bytes at most. */
const COMMAND = `
set -e
mine="--no-defaults --datadir=$PWD/data --user=$(id -un)"
[ -d data/mysql ] || mariadb-install-db $mine --auth-root-authentication-method=normal --skip-test-db
exec mariadbd $mine --socket=mariadb.sock --skip-networking`

export class Database extends Scheduler {
  #starts = 0
  #running: Pick<TaskInfo, 'task_id' | 'agent_id'> | undefined
  /** Whether there has been time for an offer with an existing volume to arrive. */
  #hasWaited = false
  /**
   * Whether this scheduler has seen the volume. It then never creates a second, empty one, however long the agent is down.
   * A scheduler that starts while that agent is down does not know of the volume, and creates a new one.
   */
  #hasVolume = false

  protected override initialize(): void | Promise<void> {
    this.delay(RECONCILE_MS, () => this.#reconcilePeriodically())
    return super.initialize()
  }

  /** Only reconciliation reveals a task that was lost with its agent during a master failover. */
  #reconcilePeriodically(): void {
    if (this.#running) this.reconcile([this.#running])
    this.delay(RECONCILE_MS, () => this.#reconcilePeriodically())
  }

  protected override subscribed(): void {
    this.delay(5_000, () => {
      this.#hasWaited = true
      this.revive()
    })
  }

  protected override offers(offers: readonly Offer[]): void {
    for (const offer of offers) {
      const task_id = { value: `mariadb.${Date.now()}.${++this.#starts}` }
      const operations = this.#running ? undefined : this.#start(offer, task_id)
      if (operations) {
        this.#running = { task_id, agent_id: offer.agent_id }
        this.accept(offer, operations)
      } else this.decline(offer)
    }
    if (this.#running) this.suppress()
  }

  #start(offer: Offer, task_id: TaskInfo['task_id']) {
    const task: TaskRequest = {
      name: 'mariadb',
      task_id,
      command: { value: COMMAND },
      needs: { cpus: 0.5, mem: 256 },
    }
    if (volumeIn(offer, VOLUME.id)) {
      this.#hasVolume = true
      return launchOnVolume(offer, task, VOLUME.id)
    }
    return this.#hasWaited && !this.#hasVolume ? launchOnNewVolume(offer, task, VOLUME) : undefined
  }

  protected override update({ task_id, state, message = '' }: TaskStatus): void {
    console.log(task_id.value, state, message)
    if (state === 'TASK_RUNNING') this.#hasVolume = true
    if (!isTerminal(state) || task_id.value !== this.#running?.task_id.value) return
    this.#running = undefined
    this.delay(1_000, () => this.revive())
  }
}
