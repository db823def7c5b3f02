// Startup of the image provisioner: invalid flags, and missing host support.

import { existsSync, mkdirSync } from 'node:fs'
import t, { type Test } from 'tap'
import { startProvisioner } from '../../../../src/agent/containers/images/start.ts'
import { WebClient } from '../../../../src/agent/containers/transfer/client.ts'
import { collectingLogger } from '../../../../src/base/log.ts'
import { flagsOf } from '../../flags.ts'
import { localRuntime } from '../../local-runtime.ts'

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

t.test(
  'without --image_providers, a provisioner starts only to clean up after an earlier agent',
  async t => {
    const { top, start } = place(t)
    t.equal(await start(), undefined)
    t.notOk(existsSync(`${top}/work/provisioner`))
    mkdirSync(`${top}/work/provisioner`)
    const made = await start()
    await t.rejects(
      made!.provision('c', { type: 'DOCKER', docker: { name: 'x' } }),
      /does not support images/,
    )
  },
)

t.test('an invalid flag is rejected at startup, not at the first pull', async t => {
  const { top, start } = place(t)
  const images = `--docker_registry=${top}/images`
  await t.rejects(start(DOCKER, COPY, `--docker_registry=${top}/none`), {
    name: 'UserError',
    message: `Flag '--docker_registry': ${top}/none is not a directory.`,
  })
  await t.rejects(start(DOCKER, COPY, images, '--docker_config={"auths":7}'), {
    name: 'UserError',
    message:
      "Flag '--docker_config': the credentials are not in the format of Docker's config.json.",
  })
  const made = await start(DOCKER, COPY, images, '--docker_config={"auths":{"x":{"auth":"eA=="}}}')
  t.ok(made)
  t.ok(existsSync(`${top}/work/store/docker`))
  await t.rejects(made!.provision('c', { type: 'DOCKER', docker: { name: 'x' } }), {
    message: `image 'x:latest' not found in '${top}/images'`,
  })
})
