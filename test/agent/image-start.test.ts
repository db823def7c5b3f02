// What the agent says at its start about images: what is wrong with their flags, and what the machine lacks.

import { existsSync, mkdirSync } from 'node:fs'
import t, { type Test } from 'tap'
import { startProvisioner } from '../../src/agent/containers/images/start.ts'
import { WebClient } from '../../src/agent/containers/transfer/client.ts'
import { collectingLogger } from '../../src/base/log.ts'
import { flagsOf } from './flags.ts'
import { localRuntime } from './local-runtime.ts'

function place(t: Test) {
  const top = t.testdir({ images: {}, work: {} })
  const log = collectingLogger()
  const start = async (...argv: string[]) => {
    const rest = { workDir: `${top}/work`, web: new WebClient({}), runtime: localRuntime(), log }
    const made = await startProvisioner({ flags: flagsOf(...argv), ...rest })
    t.teardown(() => made?.close())
    return made
  }
  return { top, log, start }
}

const DOCKER = '--image_providers=docker'
const COPY = '--image_provisioner_backend=copy'

t.test('an agent without images makes nothing, until one has left something', async t => {
  const { top, start } = place(t)
  t.equal(await start(), undefined)
  t.notOk(existsSync(`${top}/work/provisioner`))
  mkdirSync(`${top}/work/provisioner`)
  const made = await start()
  await t.rejects(made!.provision('c', { type: 'DOCKER', docker: { name: 'x' } }), /has no images/)
})

t.test('a wrong flag is refused at the start, and not with the first image', async t => {
  const { top, start } = place(t)
  const images = `--docker_registry=${top}/images`
  await t.rejects(start(DOCKER, COPY, `--docker_registry=${top}/none`), {
    name: 'UserError',
    message: `Flag '--docker_registry': ${top}/none is not a directory.`,
  })
  await t.rejects(start(DOCKER, COPY, images, '--docker_config={"auths":7}'), {
    name: 'UserError',
    message: "Flag '--docker_config': the credentials are not those of Docker's config.json.",
  })
  const made = await start(DOCKER, COPY, images, '--docker_config={"auths":{"x":{"auth":"eA=="}}}')
  t.ok(made)
  t.ok(existsSync(`${top}/work/store/docker`))
  await t.rejects(made!.provision('c', { type: 'DOCKER', docker: { name: 'x' } }), {
    message: `there is no image 'x:latest' in '${top}/images'`,
  })
})
