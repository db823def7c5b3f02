// The entry point of all development scripts: `node scripts/dev.js COMMAND`. It must run in a fresh
// clone, so it is plain JavaScript, and imports modules that need a package only after `setup`.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Failure, root, run } from './dev/run.js'
import { setup } from './dev/setup.js'

/**
 * @typedef {object} Command
 * @property {string} help one line
 * @property {(args: string[]) => Promise<number | undefined>} run resolves to the exit status; undefined: the
 *   process is handed over and ends by itself
 */

/** @type {Record<string, Command>} */
const commands = {
  start: {
    help: 'install and build if needed, then run a local cluster with the example framework',
    run: args => setup().then(() => execInProcess('dist/start.js', args)),
  },
  demo: {
    help: 'compare three teams on a shared cluster and on static partitions',
    run: async args => {
      await setup()
      await (await import('./dev/build.js')).buildDemo()
      return execInProcess('dist/demo.js', args)
    },
  },
  test: {
    help: 'run all checks and quick tests; --long: the long tests; NAME…: only matching tests',
    run: test,
  },
  check: {
    help: 'type-check, lint and check the format',
    run: async () => {
      await setup({ build: false })
      return (await import('./dev/check.js')).check()
    },
  },
  build: {
    help: 'install if needed, and rebuild dist/',
    run: async () => {
      await setup({ build: 'always' })
      return 0
    },
  },
  package: {
    help: 'build dist/ with its type declarations, for the npm package',
    run: async () => {
      // npm also runs this after `npm ci`, and `--omit=dev` leaves no build tools. In a git install
      // npm passes that option on, but has installed them anyway.
      const isWithout = process.env['npm_config_omit']?.split(/\s+/).includes('dev')
      if (isWithout && !existsSync(join(root, 'node_modules/esbuild'))) {
        process.stderr.write('Not building dist/, because development dependencies are omitted.\n')
        return 0
      }
      await setup()
      await (await import('./dev/build.js')).declare()
      return 0
    },
  },
  setup: {
    help: 'install and build whatever is out of date',
    run: async () => {
      await setup()
      return 0
    },
  },
  format: {
    help: 'format all files',
    run: async () => {
      await setup({ build: false })
      return run('node_modules/.bin/biome', ['format', '--write'])
    },
  },
  bench: {
    help: 'run the benchmarks: [NAME…] [--json]',
    run: args => buildAndRun('bench/main.ts', args),
  },
  sim: {
    help: 'run the simulator: [--seed=N] [--seeds=COUNT] [--minutes=M] [--jobs=J] …',
    run: args => buildAndRun('test/sim/main.ts', args),
  },
  chaos: {
    help: 'inject faults into real masters or agents: [agent] [--rounds=N] [--seed=N] …',
    run: args => buildAndRun('test/chaos/main.ts', args),
  },
  machine: {
    help: 'run tests in a virtual machine with cgroup v2 only: NAME…, or --run=COMMAND',
    run: async args => {
      await setup({ build: false })
      return (await import('./dev/machine.js')).machine(args)
    },
  },
  mutants: {
    help: 'run mutation tests: [--seed=N] [--count=N] [src/FOLDER…] [TEST…]',
    run: args => import('./dev/mutants.js').then(it => it.mutants(args)),
  },
  lock: {
    help: 'add the optional packages of other platforms to package-lock.json',
    run: () => import('./dev/lock.js').then(it => it.completeLock()),
  },
  coverage: {
    help: 'report the lines of src that tests do not cover: [NAME…] [--check]',
    run: args => import('./dev/coverage.js').then(it => it.coverage(args)),
  },
}

/**
 * Builds all modules and runs one of them.
 * @param {string} source
 * @param {string[]} args
 */
async function buildAndRun(source, args) {
  if (!existsSync(join(root, source))) throw new Failure(`There is no ${source} in this version.`)
  await setup()
  const { prebuild } = await import('./dev/build.js')
  await prebuild()
  return execInProcess(`build/${source.replace(/\.ts$/, '.js')}`, args)
}

/**
 * Runs a program in this process, like exec(2): it gets the signals, and sets the exit status.
 * @param {string} file
 * @param {string[]} args
 * @returns {Promise<undefined>}
 */
async function execInProcess(file, args) {
  const path = join(root, file)
  if (!existsSync(path)) throw new Failure(`${file} was not built: its source is missing.`)
  process.argv = [process.execPath, path, ...args]
  process.setSourceMapsEnabled(true)
  await import(path)
  return undefined
}

/**
 * The last line of a test run is always a count, even if the setup fails.
 * @param {string[]} args
 */
async function test(args) {
  try {
    await setup({ build: false })
  } catch (error) {
    if (!(error instanceof Failure)) throw error
    process.stdout.write(`${error.message}\n\nFailed: setup\n0 passed, 1 failed\n`)
    return 1
  }
  return (await import('./dev/test.js')).test(args)
}

function usage() {
  const rows = Object.entries(commands).map(([name, { help }]) => `  ${name.padEnd(10)}${help}`)
  return `Usage: node scripts/dev.js COMMAND [ARGUMENT…]\n\n${rows.join('\n')}\n`
}

async function main() {
  const [name = '', ...args] = process.argv.slice(2)
  if (name === '--help' || name === 'help') {
    process.stdout.write(usage())
    return 0
  }
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined
  if (!command) {
    process.stderr.write(name ? `Unknown command: ${name}\n\n${usage()}` : usage())
    return 2
  }
  return command.run(args)
}

try {
  const status = await main()
  if (status !== undefined) process.exitCode = status
} catch (error) {
  if (!(error instanceof Failure)) throw error
  process.stderr.write(`${error.message}\n`)
  process.exitCode = 1
}
