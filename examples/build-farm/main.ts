// A build farm: workers on a Mesos cluster, as many as there are builds to run. It speaks the scheduler API over HTTP, without any library.
//
//     node dist/examples/build-farm/main.js 127.0.0.1:5050 --dir=/tmp/farm
//     curl -d 'make test' 127.0.0.1:8090/builds

import { parseArgs } from 'node:util'
import { kindsIn } from './kinds.ts'
import { runFarm } from './run.ts'

const USAGE = `Usage: build-farm MASTER[,MASTER...] --dir=DIR [--ip=IP] [--port=PORT] [--url=URL] [--role=ROLE] [--kinds=FILE]

  MASTER    host:port of a Mesos master
  --dir     directory for the builds, their output, and the framework's id
  --ip      address to listen on (default 127.0.0.1). Whoever reaches it can run commands on the cluster
  --port    (default 8090)
  --url     where workers find the farm, if not at that address
  --role    the framework's role (default *)
  --kinds   kinds of workers: { "LABEL": { "cpus": 0.5, "mem": 128, "most": 20, "idle": 60, "start": 60, "once": false } }

MESOS_PRINCIPAL and MESOS_SECRET are sent to masters that ask for them.
`

try {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      help: { type: 'boolean' },
      dir: { type: 'string' },
      ip: { type: 'string', default: '127.0.0.1' },
      port: { type: 'string', default: '8090' },
      url: { type: 'string' },
      role: { type: 'string', default: '*' },
      kinds: { type: 'string' },
    },
  })
  const [masters, ...more] = positionals
  if (values.help) console.log(USAGE)
  else if (masters === undefined || more.length > 0 || values.dir === undefined) {
    throw new Error(`expected one list of masters, and --dir\n\n${USAGE}`)
  } else {
    const { MESOS_PRINCIPAL: principal, MESOS_SECRET: secret } = process.env
    const credentials = Buffer.from(`${principal}:${secret}`).toString('base64')
    const farm = await runFarm({
      ...values,
      dir: values.dir,
      masters: masters.split(','),
      authorization: secret === undefined ? undefined : `Basic ${credentials}`,
      port: Number(values.port),
      kinds: kindsIn(values.kinds),
      log: text => console.log(text),
    })
    console.log(`builds: ${farm.url}/builds`)
    for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, farm.stop)
    void farm.ended.then(reason => {
      console.error(reason)
      process.exitCode = 1
      farm.stop()
    })
  }
} catch (error) {
  console.error(`build-farm: ${error instanceof Error ? error.message : String(error)}`)
  process.exitCode = 1
}
