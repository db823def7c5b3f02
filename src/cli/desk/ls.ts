// mesos ls: lists the files in a task's sandbox.

import { defineFlags } from '../../base/flags.ts'
import type { FileInfo } from '../../messages/files.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag, show } from '../shell/output.ts'
import { table } from '../shell/table.ts'
import { stampText } from '../shell/when.ts'
import { checkTask, fileFlag, pathsOf, sandboxMeant, TASK, taskFlags } from './task-flags.ts'

const TIMEOUT_MS = 300

const flags = defineFlags({ ...taskFlags, ...fileFlag, ...jsonFlag })

export const lsCommand: Command<typeof flags> = {
  name: 'mesos ls',
  summary: 'List the files in the sandbox of a task.',
  flags,
  positionals: [TASK, { name: 'PATH', help: 'A directory or file in the sandbox.' }],
  examples: ['mesos ls web.1', 'mesos ls web.1 data'],
  check: checkTask,
  run: async (values, { positional }) => {
    const [path = ''] = pathsOf(values, positional)
    const sandbox = await sandboxMeant(values, positional)
    const impatience = setTimeout(() => {
      process.stderr.write(`mesos ls: agent ${sandbox.task.slave_id} has not responded yet\n`)
    }, TIMEOUT_MS)
    let files = await sandbox.list(path).finally(() => clearTimeout(impatience))
    if (files.length === 0 && path !== '') {
      // The path is a file, or an empty directory.
      const above = path.replace(/\/+$/, '').split('/').slice(0, -1).join('/')
      const name = path.split('/').findLast(part => part !== '')
      files = (await sandbox.list(above)).filter(
        file => file.path.split('/').at(-1) === name && !isDirectory(file),
      )
    }
    show(values.json, files, () => listing(files))
    return 0
  },
}

export const isDirectory = ({ mode }: FileInfo): boolean => mode.startsWith('d')

/** Formats like `ls -l`. */
export function listing(files: readonly FileInfo[]): string {
  const sizes = files.map(({ size }) => String(size))
  const width = Math.max(0, ...sizes.map(({ length }) => length))
  return table(
    files.map((file, i) => [
      file.mode,
      String(file.nlink),
      file.uid,
      file.gid,
      sizes[i]!.padStart(width),
      stampText(file.mtime * 1_000),
      `${file.path.split('/').at(-1)}${isDirectory(file) ? '/' : ''}`,
    ]),
  )
}
