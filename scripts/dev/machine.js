// Runs tests in a virtual machine with cgroup v2 only, for hosts whose controllers are bound to v1.
// It boots Debian's kernel in qemu, with the host's files read-only below a temporary overlay.
// Neither root nor KVM is needed. The guest's clock counts instructions, so timeouts hold however
// slow the emulation is.

import { spawn, spawnSync } from 'node:child_process'
import {
  copyFileSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { prebuild } from './build.js'
import { Failure, root } from './run.js'
import { setup } from './setup.js'
import { select } from './test.js'

const KERNEL = join(root, 'build/machine/kernel')
const MODULES = [
  'crc32c_generic',
  'virtio_pci',
  'virtio_blk',
  '9pnet_virtio',
  '9p',
  'ext4',
  'overlay',
]
const INIT = join(root, 'scripts/dev/machine-init.sh')

/** Programs, and Debian's packages that have them. */
const PROGRAMS = {
  'qemu-system-x86_64': 'qemu-system-x86',
  busybox: 'busybox-static',
  'mkfs.ext4': 'e2fsprogs',
}

/** Writing a byte B to this port makes qemu exit with the status 2B + 1. */
const EXIT_PORT = 0x501

/**
 * @param {string[]} args names of test files or parts of them; or `--run=COMMAND`, which a shell runs there
 * @returns {Promise<number>} the exit status of what ran
 */
export async function machine(args) {
  const shellCommand = args.find(arg => arg.startsWith('--run='))?.slice('--run='.length)
  if (!shellCommand && (args.length === 0 || args.some(arg => arg.startsWith('--'))))
    throw new Failure(
      'Name tests (npm run machine -- containers/isolators), or a command: --run=COMMAND',
    )
  const command = shellCommand ?? testCommand(select(args))
  checkPrograms()
  await setup()
  await prebuild()
  const kernel = findKernel() ?? fetchKernel()
  // On a signal, stop the machine first, so that its disk can be removed.
  const stop = new AbortController()
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, () => stop.abort())
  const top = mkdtempSync(join(tmpdir(), 'mesos-machine-'))
  try {
    makeRamDisk(top, kernel, command)
    runOrFail('truncate', ['--size=8G', `${top}/disk`])
    runOrFail('mkfs.ext4', ['-q', '-F', `${top}/disk`])
    return await boot(top, kernel, stop.signal)
  } finally {
    rmSync(top, { recursive: true })
  }
}

/** @param {string[]} files */
function testCommand(files) {
  const script =
    "import { runFiles, summarize } from './scripts/dev/test.js'\n" +
    'process.exitCode = summarize(await runFiles(process.argv.slice(1), { echo: true }), [])'
  return ['node', '--input-type=module', '--eval', script, ...files].map(quoted).join(' ')
}

function checkPrograms() {
  if (process.arch !== 'x64') throw new Failure('The virtual machine runs programs of x86-64 only.')
  const missing = Object.entries(PROGRAMS).filter(
    ([program]) => spawnSync(program, ['--help'], { env: environment }).error,
  )
  if (missing.length === 0) return
  throw new Failure(
    `The virtual machine needs ${missing.map(([program]) => program).join(', ')}. On Debian:\n` +
      `  apt-get install --no-install-recommends ${missing.map(([, name]) => name).join(' ')}`,
  )
}

/** The version of the kernel that was fetched. */
function findKernel() {
  try {
    return readdirSync(`${KERNEL}/lib/modules`)[0]
  } catch {
    return undefined
  }
}

/** Unpacks the kernel without installing it, so that the host never boots it. */
function fetchKernel() {
  const depends = runOrFail('apt-cache', ['depends', 'linux-image-amd64'])
  const [, name = 'linux-image-amd64'] = /Depends: (linux-image-\S+)/.exec(depends) ?? []
  process.stderr.write(`Fetching Debian's kernel, ${name} (apt-get download)…\n`)
  const into = `${KERNEL}.new`
  rmSync(into, { recursive: true, force: true })
  mkdirSync(into, { recursive: true })
  runOrFail('apt-get', ['download', name], into)
  const [archive = ''] = readdirSync(into)
  runOrFail('dpkg', ['-x', archive, '.'], into)
  rmSync(join(into, archive))
  runOrFail('busybox', ['depmod', '-b', into, name.slice('linux-image-'.length)], into)
  runOrFail('mv', [into, KERNEL])
  return /** @type {string} */ (findKernel())
}

/**
 * Creates the initramfs: busybox, the modules for the disks, and the command.
 * @param {string} top
 * @param {string} kernel
 * @param {string} command
 */
function makeRamDisk(top, kernel, command) {
  const modules = `lib/modules/${kernel}`
  const dependencies = readFileSync(`${KERNEL}/${modules}/modules.dep`, 'utf8')
    .split('\n')
    .filter(line => MODULES.some(name => line.includes(`/${name}.ko:`)))
    .flatMap(line => line.replace(':', '').trim().split(' '))
  /** @type {[from: string, to: string][]} */
  const files = [
    [runOrFail('which', ['busybox']).trim(), 'bin/busybox'],
    [INIT, 'init'],
    ...['modules.dep', ...new Set(dependencies)].map(
      name =>
        /** @type {[string, string]} */ ([`${KERNEL}/${modules}/${name}`, `${modules}/${name}`]),
    ),
  ]
  for (const [from, to] of files) {
    mkdirSync(dirname(`${top}/files/${to}`), { recursive: true })
    copyFileSync(from, `${top}/files/${to}`)
  }
  writeFileSync(
    `${top}/files/command`,
    `export PATH=${quoted(environment.PATH)} HOME=/root TMPDIR=/var/tmp
cd ${quoted(root)}
(
${command}
) </dev/null >/dev/ttyS0 2>&1
printf "\\\\$(printf %o $(($? + 1)))" | dd of=/dev/port bs=1 seek=${EXIT_PORT} 2>/dev/null
`,
  )
  runOrFail('sh', ['-c', 'busybox find . | busybox cpio -o -H newc >../ramdisk'], `${top}/files`)
}

/**
 * @param {string} top
 * @param {string} kernel
 * @param {AbortSignal} signal
 * @returns {Promise<number>}
 */
async function boot(top, kernel, signal) {
  const words = [
    // A nanosecond an instruction.
    '-accel tcg -icount shift=0 -cpu max,la57=off -m 2G',
    '-nodefaults -no-reboot -display none -serial stdio',
    `-device isa-debug-exit,iobase=${EXIT_PORT},iosize=1`,
    '-fsdev local,id=host,path=/,readonly=on,security_model=none,multidevs=remap',
    '-device virtio-9p-pci,fsdev=host,mount_tag=host',
  ]
  const qemu = spawn(
    'qemu-system-x86_64',
    [
      ...words.flatMap(line => line.split(' ')),
      ...['-drive', `file=${top}/disk,format=raw,if=virtio,cache=unsafe`],
      ...['-kernel', `${KERNEL}/boot/vmlinuz-${kernel}`, '-initrd', `${top}/ramdisk`],
      ...['-append', 'console=ttyS0 loglevel=1 panic=-1 mitigations=off'],
    ],
    { stdio: ['ignore', 'inherit', 'inherit'], signal },
  )
  // Aborting emits an error, which is expected.
  qemu.on('error', () => {})
  const status = await new Promise(resolve => qemu.on('exit', resolve))
  if (status === null || status < 3)
    throw new Failure('The virtual machine exited before its command finished.')
  return (status - 3) / 2
}

const environment = {
  ...process.env,
  PATH: `${dirname(process.execPath)}:/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin`,
}

/** @param {string} word */
function quoted(word) {
  return `'${word.replaceAll("'", `'\\''`)}'`
}

/**
 * Runs a program and returns its output. Throws if it fails.
 * @param {string} program
 * @param {string[]} args
 * @param {string} cwd
 */
function runOrFail(program, args, cwd = root) {
  const { error, status, stdout, stderr } = spawnSync(program, args, {
    cwd,
    env: environment,
    encoding: 'utf8',
  })
  if (error || status !== 0)
    throw new Failure(`${program} ${args.join(' ')} failed: ${error?.message ?? stderr.trim()}`)
  return stdout
}
