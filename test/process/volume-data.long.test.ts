// The data of volumes on real agents: seeded by Docker, and copied by the volume commands.

import { execFileSync, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../bench/ports.ts'
import { copyDirectory } from '../../src/agent/containers/docker/copy-directory.ts'
import { DockerCommand } from '../../src/agent/containers/docker/docker-command.ts'
import { fillVolume } from '../../src/agent/machine/disk/fill-volume.ts'
import { DockerDaemon, whyNoDocker } from './docker-daemon.ts'
import { RealCluster, realCluster, until } from './real-cluster.ts'

t.setTimeout(300_000)

t.test(
  'Docker seeds a volume from an image without a shell',
  { skip: whyNoDocker() ?? false },
  async t => {
    const cluster = new RealCluster()
    const at = (name: string): string => join(cluster.dir, name)
    const daemon = new DockerDaemon(at('docker'))
    try {
      const whyNot = await daemon.start()
      if (whyNot !== undefined) return void t.pass('Docker does not run here', { skip: whyNot })
      const script = 'mkdir -p r/data; echo a >r/data/a; chown -R 999:998 r/data; chmod 700 r/data'
      execFileSync('sh', ['-ec', `${script}; tar -C r -cf image.tar .`], { cwd: cluster.dir })
      daemon.docker('import', '--change=VOLUME /data', at('image.tar'), 'app:1')
      const docker = new DockerCommand([daemon.command, '--host', `unix://${daemon.socket}`], {})
      const { signal } = new AbortController()
      const source = { docker, token: 't', containerId: 'c', image: 'app:1', signal }
      const path = at('volumes/roles/db/a#b,c')
      mkdirSync(path, { recursive: true, mode: 0o750 })
      const seed = (from: string): Promise<void> =>
        fillVolume(cluster.dir, { id: 'v', path, isWholeDisk: false }, target =>
          copyDirectory(
            { ...source, removeLater: name => t.fail(`${name} is left`) },
            from,
            target,
          ),
        )
      await seed('/missing')
      t.same([readdirSync(path), statSync(path).mode], [[], 0o40750])
      await seed('/data')
      t.match(statSync(path), { uid: 999, gid: 998, mode: 0o40700 })
      t.equal(readFileSync(`${path}/a`, 'utf8'), 'a\n')
      t.same([daemon.names('--all'), daemon.docker('volume', 'ls', '-q').stdout], [[], ''])
    } finally {
      await daemon.stop()
      await cluster.stop()
    }
  },
)

t.test('a volume is backed up and restored, all or nothing', async t => {
  const cluster = realCluster(t)
  const at = (name: string): string => join(cluster.dir, name)
  const secret = '--cluster_secret=a-secret-of-this-test-only-0123456789'
  const [port = 0] = await freePorts(1)
  await cluster.startMaster([secret])
  const startAgent = async () => {
    const agent = await cluster.restartAgent('agent', port, '--launcher=posix', secret)
    await agent.says(/registered with the master/)
    return agent
  }
  const agent = await startAgent()
  const start = (...args: string[]) =>
    cluster.command('mesos', [...args, `--master=${cluster.address}`, secret], {}, 'pipe')
  const mesos = async (...args: string[]) => {
    const command = start(...args)
    await command.exited
    return { code: command.exit?.code, output: command.output }
  }
  await mesos('reserve', '127.0.0.1', 'db', 'disk:200')
  for (const id of ['from', 'to']) await mesos('volume', 'create', '127.0.0.1', 'db', id, '100MB')
  const [from, to, staging] = ['roles/db/from', 'roles/db/to', 'staging'].map(each =>
    at(`agent/volumes/${each}`),
  ) as [string, string, string]
  t.match(await mesos('volume', 'list'), { output: /^to .* unused +available$/m })
  // More than the limit for the bodies of other requests.
  const data = randomBytes(40 * 2 ** 20)
  writeFileSync(`${from}/file`, data)
  t.match(await mesos('volume', 'list'), { output: /^from .* 40\.\d MB /m })
  t.match(await mesos('volume', 'backup', 'from', at('b.tar')), { code: 0 })
  const archive = readFileSync(at('b.tar'))

  const request = { method: 'POST', headers: { 'content-type': 'application/x-tar' }, body: 'x' }
  t.equal((await fetch(`http://127.0.0.1:${port}/volumes/restore?id=to`, request)).status, 401)
  const backup = `http://127.0.0.1:${port}/volumes/backup?id=from`
  t.equal((await fetch(backup, { method: 'POST' })).status, 401)
  t.equal((await fetch(backup)).status, 405)
  t.match(await mesos('volume', 'restore', 'from', at('b.tar')), { code: 1, output: /has data/ })
  writeFileSync(at('cut.tar'), archive.subarray(0, 2 ** 20))
  t.match(await mesos('volume', 'restore', 'to', at('cut.tar')), { code: 1, output: /EOF/ })

  const beginRestore = async () => {
    const restore = start('volume', 'restore', 'to')
    restore.child.stdin!.on('error', () => {}).write(archive.subarray(0, 2 ** 20))
    await until(() => readdirSync(staging).length > 0, 'the restore has begun')
    return restore
  }
  ;(await beginRestore()).kill('SIGKILL')
  await until(() => readdirSync(staging).length === 0, 'the partial copy is removed')
  const restore = await beginRestore()
  t.match(await mesos('volume', 'destroy', 'to', '--yes'), { code: 1, output: /not destroyed/ })
  agent.kill('SIGKILL')
  await restore.exited
  t.equal(restore.exit?.code, 1, restore.output)
  await startAgent()
  t.same(readdirSync(to), [])
  t.notOk(readdirSync(at('agent/volumes')).includes('staging'))

  const line = `"$0" dist/mesos.js volume backup from "$@" | "$0" dist/mesos.js volume restore to "$@"`
  const flags = [`--master=${cluster.address}`, secret]
  const pipe = spawn('sh', ['-c', line, process.execPath, ...flags], { stdio: 'ignore' })
  t.same(await once(pipe, 'exit'), [0, null])
  t.ok(readFileSync(`${to}/file`).equals(data))
  t.match(await mesos('volume', 'destroy', 'from', '--yes'), { code: 0, output: /is destroyed/ })
  t.same(readdirSync(at('agent/volumes/roles/db')), ['to'])
})
