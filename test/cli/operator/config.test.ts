// mesos config and config show.

import { join } from 'node:path'
import t, { type Test } from 'tap'
import { withConfig } from '../../../src/cli/client/settings.ts'
import { runMesos } from '../../../src/cli/mesos.ts'
import { replace } from '../in-process.ts'
import { ownProcess } from '../daemons.ts'
import { jsonLines, printed } from '../scripted.ts'

/** Makes this text the configuration file, and these variables the whole environment. */
function configured(t: Test, config: string, env: object = {}): string {
  const directory = t.testdir({ config })
  replace(t, process, 'env', { MESOS_CLI_CONFIG: join(directory, 'config'), ...env })
  t.teardown(() => withConfig({ MESOS_CLI_CONFIG: '/dev/null' }, []))
  return directory
}

t.test('the configuration is shown with its schedulers, and without secrets', async t => {
  const text =
    '[master]\naddress = "m:1"\nprincipal = "secret = a"\n"secret"="s1"\n\n[marathon]\naddress = "m:2"\n\n'
  const path = join(configured(t, text, { MESOS_CHRONOS: 'm:3' }), 'config')
  const { outcome } = ownProcess(t)
  const mesos = (...argv: string[]) => outcome(() => runMesos(argv))
  t.strictSame(await mesos('config', 'show'), printed(text.replace('s1', '(hidden)').slice(0, -1)))
  t.strictSame(
    await mesos('config', 'show', '--json'),
    printed(
      jsonLines({
        master: { address: 'm:1', principal: 'secret = a', secret: '(hidden)' },
        marathon: { address: 'm:2' },
      }),
    ),
  )
  t.strictSame(JSON.parse((await mesos('config', '--json')).out).slice(2), [
    { name: 'marathon', value: 'm:2', from: path },
    { name: 'chronos', value: 'm:3', from: 'MESOS_CHRONOS' },
  ])
})
