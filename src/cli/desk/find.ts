// mesos find: searches a task's sandbox recursively by file name.

import { UserError } from '../../base/errors.ts'
import { defineFlags } from '../../base/flags.ts'
import type { FileInfo } from '../../messages/files.ts'
import type { Sandbox } from '../client/sandbox.ts'
import type { Command } from '../shell/main.ts'
import { jsonFlag } from '../shell/output.ts'
import { clean } from '../shell/table.ts'
import { globber } from './glob.ts'
import { isDirectory } from './ls.ts'
import { checkTask, pathsOf, sandboxMeant, TASK, taskFlags } from './task-flags.ts'

const flags = defineFlags({ ...taskFlags, ...jsonFlag })

const AT_ONCE = 8
/** Limits of the search: a symbolic link to a parent directory would make it endless. */
const MAX_DIRECTORIES = 5_000
const MAX_LEVELS = 20

export const findCommand: Command<typeof flags> = {
  name: 'mesos find',
  summary: 'Find files in the sandbox of a task. Exits with 1 if none matches.',
  flags,
  positionals: [
    TASK,
    {
      name: 'PATTERN',
      help: "Quoted glob for the file name ('*.log'), or for the path if it contains a slash. Default: all files.",
    },
  ],
  examples: ["mesos find web.1 '*.log'", "mesos find web.1 'data/**/*.json'"],
  check: checkTask,
  run: async (values, { positional }) => {
    const [pattern = '*'] = pathsOf(values, positional)
    const fits = globber(pattern)
    const sandbox = await sandboxMeant(values, positional)
    let isFound = false
    const isAll = await walk(sandbox, file => {
      if (!fits(file.path)) return
      isFound = true
      process.stdout.write(`${values.json ? JSON.stringify(file) : clean(file.path)}\n`)
    })
    if (!isAll)
      process.stderr.write('mesos find: too many directories; the results are incomplete\n')
    return isFound ? 0 : 1
  },
}

/** Calls `see` for each file and directory, level by level. Returns false if a limit cut the search short. */
async function walk(
  sandbox: Pick<Sandbox, 'list'>,
  see: (file: FileInfo) => void,
): Promise<boolean> {
  let level = ['']
  let seen = 0
  for (let depth = 0; level.length > 0; depth++) {
    if (depth === MAX_LEVELS) return false
    const next: string[] = []
    for (let i = 0; i < level.length; i += AT_ONCE) {
      if (seen >= MAX_DIRECTORIES) return false
      const some = level.slice(i, i + AT_ONCE)
      seen += some.length
      for (const files of await Promise.all(some.map(path => listed(sandbox, path)))) {
        for (const file of files) {
          see(file)
          if (isDirectory(file)) next.push(file.path)
        }
      }
    }
    level = next
  }
  return true
}

/** A directory may be gone by the time that it is listed. */
async function listed(sandbox: Pick<Sandbox, 'list'>, path: string): Promise<readonly FileInfo[]> {
  try {
    return await sandbox.list(path)
  } catch (error) {
    if (path !== '' && error instanceof UserError && error.code === 'not_found') return []
    throw error
  }
}
