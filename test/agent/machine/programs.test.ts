// Finding the host's executables, and checking their options.

import { chmodSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { findProgram, hasOption, programAt } from '../../../src/agent/machine/programs.ts'

/** As busybox prints it. */
const BUSYBOX = `Usage: unshare [OPTIONS] [PROG ARGS]
	-p,--pid[=FILE]		Unshare PID namespace
	-f			Fork before execing PROG
	--mount-proc[=DIR]	Mount /proc filesystem first (implies -m)
	--propagation slave|shared|private|unchanged`

t.test('a program that lacks an option is refused, with the package to install', async t => {
  const top = t.testdir({})
  const unshare = `${top}/unshare`
  writeFileSync(unshare, `#!/bin/sh\ncat <<END\n${BUSYBOX}\nEND\n`)
  chmodSync(unshare, 0o755)
  t.throws(() => findProgram('unshare', '--launcher=linux', [top]), {
    message: `The executable ${unshare}, which '--launcher=linux' requires, has no option '--fork'.`,
    hint: 'Install util-linux 2.27 or newer.',
  })
  t.equal(programAt('unshare', [top]), undefined)
  t.ok(hasOption(unshare, '--mount-proc'))
  t.notOk(hasOption(unshare, '--mount'), 'a beginning is no option')
  t.throws(() => findProgram('wc', 'x', [top]), {
    message: "The executable 'wc', which 'x' requires, was not found.",
    hint: 'Install coreutils.',
  })
  t.equal(findProgram('cat', 'x'), programAt('cat'))
})

t.test('an executable whose --help times out is accepted', async t => {
  const slow = `${t.testdir({})}/unshare`
  writeFileSync(slow, '#!/bin/sh\nexec sleep 60\n')
  chmodSync(slow, 0o755)
  t.ok(hasOption(slow, '--fork', 50))
})
