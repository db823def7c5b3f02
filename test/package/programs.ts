// A program for each entry point of the package, compiled against the installed package.

export const PROGRAMS: Readonly<Record<string, string>> = {
  'framework.ts': `
import { isTerminal, type Offer, pack, runScheduler, Scheduler, type TaskStatus } from 'mesos-ts'

const words = ['Hello', 'Bonjour', 'Ahoj']

class Hello extends Scheduler {
  private left = words.length
  private waiting = words.map((word, i) => ({
    name: word,
    task_id: { value: \`hello-\${i}\` },
    command: { value: \`echo \${word}, world\` },
    needs: { cpus: 0.1, mem: 32 },
  }))

  protected override offers(offers: readonly Offer[]): void {
    for (const offer of offers) {
      const { tasks, rest } = pack(offer, this.waiting)
      this.waiting = rest
      this.launch(offer, tasks)
    }
  }

  protected override update({ task_id, state }: TaskStatus): void {
    console.log(task_id.value, state)
    if (isTerminal(state) && --this.left === 0) this.teardown()
  }
}

const master = process.argv[2] ?? '127.0.0.1:5050'
void runScheduler(new Hello({ master, framework: { name: 'hello' } })).then(status => {
  process.exitCode = status
})
`,

  'actors.ts': `
import * as v from 'valibot'
import { Scheduler } from 'mesos-ts'
import { Actor, call, createLogger, type Pid, protocol, serve, systemRuntime } from 'mesos-ts/actors'

const Counting = protocol('counting', {
  add: call(v.object({ number: v.number() }), v.object({ total: v.number() })),
})

class Counter extends Actor {
  private total = 0
  readonly serves = [serve(Counting, { add: ({ number }) => ({ total: (this.total += number) }) })]
}

async function main(): Promise<void> {
  const log = createLogger({ name: 'counter', level: 'error', format: 'text' })
  const server = await systemRuntime({ log, listen: { ip: '127.0.0.1', port: 0 } })
  const counter: Pid = server.spawn(new Counter())
  const client = await systemRuntime({ log })
  const counting = client.ref(Counting, counter)
  await counting.ask('add', { number: 40 })
  const { total } = await counting.ask('add', { number: 2 })
  const refused = await counting.ask('add', { number: 'x' } as never).then(String, String)
  const isActor: boolean = Scheduler.prototype instanceof Actor
  console.log(total.toFixed(0), isActor, refused)
  await client.shutdown()
  await server.shutdown()
}
void main()
`,

  'log.ts': `
import { createLogger, systemRuntime } from 'mesos-ts/actors'
import { FileStorage, Log, LogService, Reader, Writer } from 'mesos-ts/log'

async function main(directory: string): Promise<void> {
  const log = createLogger({ name: 'log', level: 'warn', format: 'text' })
  const runtime = await systemRuntime({ log })
  const replica = await Log.open({ storage: new FileStorage({ directory }) })
  const service = runtime.ref(LogService, runtime.spawn(replica))
  const writer = new Writer(service)
  await writer.start()
  const position = await writer.append(new TextEncoder().encode('kept'))
  if (position === undefined) throw new Error('another writer was elected')
  const [entry] = await new Reader(service).read(position, position)
  console.log(new TextDecoder().decode(entry?.bytes))
  await runtime.shutdown()
}
void main(process.argv[2] ?? '.')
`,

  'sim.ts': `
import { Scheduler, type TaskInfo, type Offer, taskFromOffer } from 'mesos-ts'
import { SimulatedCluster } from 'mesos-ts/sim'

class Once extends Scheduler {
  protected override offers([offer]: readonly Offer[]): void {
    const needs = { cpus: 1, mem: 32 }
    const command = { value: 'sleep 3600' }
    const task: TaskInfo | undefined =
      offer && taskFromOffer(offer, { name: 'a', task_id: { value: 'a' }, command, needs })
    if (offer && task) this.launch(offer, [task])
    this.suppress()
  }
  protected override update({ state }: { state: string }): void {
    if (state === 'TASK_FINISHED') this.teardown()
  }
}

async function main(): Promise<void> {
  const cluster = new SimulatedCluster({ agents: 2, seed: 7 })
  const once = cluster.run(new Once({ master: cluster.address, framework: { name: 'once' } }))
  await cluster.until(() => cluster.tasks.some(task => task.state === 'TASK_RUNNING'))
  await cluster.until(() => once.ended === 'teardown', 4_000_000)
  console.log(cluster.elapsedMs > 3_600_000)
  await cluster.stop()
}
void main()
`,
}

/** The output of the programs that need no cluster. Each gets an empty directory as its argument. */
export const PRINTED: Readonly<Record<string, RegExp>> = {
  'actors.ts': /^42 true AskError: .+\n$/,
  'log.ts': /^kept\n$/,
  'sim.ts': /^true\n$/,
}
