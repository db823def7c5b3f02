// The smallest framework: runs a few commands in the cluster, prints their states, and exits.
//
//     node dist/examples/hello/main.js 127.0.0.1:5050

import {
  isTerminal,
  masterFromCommandLine,
  type Offer,
  pack,
  runScheduler,
  Scheduler,
  type TaskRequest,
  type TaskStatus,
} from 'mesos-ts'

const words = ['Hello', 'Bonjour', 'Ahoj', 'Hallo', 'Hola']

class Hello extends Scheduler {
  readonly #ended = new Set<string>()
  #waiting: readonly TaskRequest[] = words.map((word, i) => ({
    name: word,
    task_id: { value: `hello-${i}` },
    command: { value: `echo ${word}, world` },
    needs: { cpus: 0.1, mem: 32 },
  }))

  protected override offers(offers: readonly Offer[]): void {
    for (const offer of offers) {
      const { tasks, rest } = pack(offer, this.#waiting)
      this.#waiting = rest
      this.launch(offer, tasks)
    }
  }

  protected override update({ task_id, state, message = '' }: TaskStatus): void {
    console.log(task_id.value, state, message)
    if (isTerminal(state)) this.#ended.add(task_id.value)
    if (this.#ended.size === words.length) this.teardown()
  }
}

const master = masterFromCommandLine({ name: 'hello', summary: 'Says hello in the cluster.' })
process.exitCode = await runScheduler(new Hello({ master, framework: { name: 'hello' } }))
