// npm run demo: a day of three teams, on machines that they share, and on machines that are divided among them. First with real tasks on three
// agents, then on a thousand virtual machines.

import { fileURLToPath } from 'node:url'
import { isMainThread } from 'node:worker_threads'
import { defineFlags, flag } from '../../src/base/flags.ts'
import { claim } from '../../src/cli/cluster/cluster.ts'
import { main } from '../../src/cli/shell/main.ts'
import { onStopSignal } from '../../src/framework/process/stop-signals.ts'
import { servePage } from './page/serve.ts'
import { runDays } from './real/days.ts'
import { tableOf } from './table.ts'
import { playDayInThread, runVirtualDays, virtualScale } from './virtual/days.ts'

const flags = defineFlags({
  port: flag.integer({
    help: 'Port of the page. The clusters take free ones above it. 0: any.',
    default: 8_800,
    min: 0,
    max: 65_000,
  }),
  day: flag.duration({ help: 'How long the day of the real tasks takes.', default: 150_000 }),
  machines: flag.integer({
    help: 'How many virtual machines there are afterwards.',
    default: 1_000,
    min: 3,
    max: 10_000,
  }),
  seed: flag.integer({ help: 'Another seed gives another day.', default: 1, min: 0 }),
})

const say = (text: string) => process.stdout.write(`${text}\n`)

async function demonstrate(
  { port, day, machines, seed }: { port: number; day: number; machines: number; seed: number },
  signal: AbortSignal,
): Promise<void> {
  const interrupted = new Promise(done => signal.addEventListener('abort', done))
  const page = await servePage(await claim('127.0.0.1', port))
  const { show } = page
  try {
    say(`Both sides, live: ${page.url}`)
    const next = port === 0 ? 0 : port + 1
    const real = await runDays({ seed, dayMs: day, port: next, show, tell: say }, signal)
    say(`\n${tableOf(real)}`)
    say('The same follows on virtual machines, which takes a while.\n')
    const scale = virtualScale(machines)
    const program = fileURLToPath(import.meta.url)
    const options = { seed, scale, show, tell: say }
    say(`\n${tableOf(await runVirtualDays(options, program, signal))}`)
    say(`The page stays until Ctrl-C: ${page.url}`)
    await interrupted
  } finally {
    page.stop()
  }
}

if (isMainThread) {
  await main({
    name: 'npm run demo --',
    summary:
      'Plays a day of three teams on machines that they share, and on machines of their own.',
    flags,
    run: async options => {
      const abort = new AbortController()
      onStopSignal(
        ['SIGINT', 'SIGTERM', 'SIGHUP'],
        () => abort.abort(),
        // The children notice when this process is gone, and end by themselves.
        () => process.exit(1),
      )
      try {
        await demonstrate(options, abort.signal)
      } catch (error) {
        if (!abort.signal.aborted) throw error
      }
      return 0
    },
  })
} else await playDayInThread()
