// A stalled disk: queued writes use bounded memory, the leader stays, and the replica catches up
// afterwards.

import t from 'tap'
import type { Clock } from '../../src/actors/clock.ts'
import { type Deferred, deferred } from '../../src/base/deferred.ts'
import type { Random } from '../../src/base/random.ts'
import type { LogFiles } from '../../src/log/disk/files.ts'
import type { ReplicaRecord } from '../../src/log/disk/storage.ts'
import { FileStorage, type Writer } from '../../src/log/log.ts'
import type { UnsyncedFate } from '../../src/sim/memory-storage.ts'
import { VirtualDisk } from '../../src/sim/virtual-disk.ts'
import { address, Ensemble } from './ensemble.ts'

const VALUE_BYTES = 10_000
const BACKLOG_BYTES = 20 * VALUE_BYTES

/** A disk that writes nothing while it is held. */
class HeldDisk {
  readonly #disk: VirtualDisk
  #held: Deferred<void> | undefined
  /** Bytes of the values that the storage was given since the last `hold`. */
  takenBytes = 0

  constructor(random: Random) {
    this.#disk = new VirtualDisk(random)
  }

  crash(fate?: UnsyncedFate): void {
    this.#disk.crash(fate)
  }

  hold(): void {
    this.#held = deferred()
    this.takenBytes = 0
  }

  release(): void {
    this.#held?.resolve()
    this.#held = undefined
  }

  storage(clock: Pick<Clock, 'delay'>): FileStorage {
    const real = this.#disk.files(clock)
    const files: LogFiles = {
      ...real,
      open: async (...what) => {
        const file = await real.open(...what)
        return {
          ...file,
          write: async (...where) => {
            await this.#held?.promise
            return file.write(...where)
          },
        }
      },
    }
    const options = { directory: '/log', reserveBytes: 1_000, backlogBytes: BACKLOG_BYTES }
    const storage = new FileStorage({ ...options, files })
    const persist = storage.persist.bind(storage)
    const note = storage.note.bind(storage)
    storage.persist = records => {
      this.#take(records)
      return persist(records)
    }
    storage.note = records => {
      this.#take(records)
      note(records)
    }
    return storage
  }

  #take(records: readonly ReplicaRecord[]): void {
    for (const record of records) {
      if (record.type === 'write' && record.value.type === 'APPEND')
        this.takenBytes += record.value.bytes.length
    }
  }
}

class Slow extends Ensemble<HeldDisk> {
  constructor() {
    super(3, { disk: random => new HeldDisk(random) })
  }

  disk(i: number): HeldDisk {
    return this.members[i]!.disk
  }

  /** Starts all, and has the first one elected. */
  async begin(): Promise<Writer> {
    await this.start()
    await this.voting()
    return this.elect(0)
  }

  async oneByOne(writer: Writer, count: number): Promise<(number | undefined)[]> {
    const positions: (number | undefined)[] = []
    for (let i = 0; i < count; i++)
      positions.push(await this.run(writer.append(new Uint8Array(VALUE_BYTES))))
    return positions
  }

  atOnce(writer: Writer, count: number): Promise<(number | undefined)[]> {
    return Promise.all(
      Array.from({ length: count }, () => writer.append(new Uint8Array(VALUE_BYTES))),
    )
  }

  async count(i: number): Promise<number> {
    return (await this.read(i)).length
  }

  get complaints(): number {
    return this.logger.messages('warn').filter(text => text.includes('disk is slow')).length
  }
}

t.test('a follower with a stalled disk queues little, and catches up', async t => {
  const e = new Slow()
  const writer = await e.begin()
  const slow = e.disk(2)
  slow.hold()
  t.ok(!(await e.oneByOne(writer, 100)).includes(undefined), 'the leader leads on')
  await e.world.advance(1_000)
  t.ok(slow.takenBytes >= BACKLOG_BYTES / 2, `${slow.takenBytes} bytes were taken`)
  t.ok(slow.takenBytes < 1.5 * BACKLOG_BYTES, `only ${slow.takenBytes} bytes were taken`)
  t.equal(e.complaints, 1)
  slow.release()
  await e.oneByOne(writer, 1)
  await e.world.advance(5_000)
  t.equal(await e.count(2), 101)
})

t.test('the leader waits for a stalled follower that it needs, and keeps leading', async t => {
  const e = new Slow()
  const writer = await e.begin()
  const slow = e.disk(2)
  slow.hold()
  await e.oneByOne(writer, 100)
  e.world.crash(address(2))
  const needed = e.atOnce(writer, 3)
  await e.world.advance(60_000)
  slow.release()
  t.ok(!(await e.run(needed)).includes(undefined))
  await e.world.advance(5_000)
  t.equal(await e.count(2), 103)
})

t.test('a leader with a stalled disk waits, and resumes with the disk', async t => {
  const e = new Slow()
  const writer = await e.begin()
  const [leader, other] = [e.disk(0), e.disk(1)]
  leader.hold()
  const count = 800
  const appended = e.atOnce(writer, count)
  await e.world.advance(30_000)
  t.ok(leader.takenBytes < 4 * BACKLOG_BYTES, `${leader.takenBytes} bytes wait for its disk`)
  // One request that the leader's own replica took, and 16 more. Each ends with the value that brings it over 256 KiB.
  const mostAhead = 17 * (256 * 1024 + VALUE_BYTES)
  t.ok(other.takenBytes <= mostAhead, `the others are ${other.takenBytes} bytes ahead`)
  leader.release()
  t.ok(!(await e.run(appended)).includes(undefined))
  await e.world.advance(5_000)
  t.equal(await e.count(0), count)
  t.equal(await e.count(1), count)
})
