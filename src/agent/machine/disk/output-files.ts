// How the files for a task's output are opened.

import { constants } from 'node:fs'

const { O_APPEND, O_CREAT, O_NOFOLLOW, O_NONBLOCK, O_WRONLY } = constants

/**
 * Whoever fills a sandbox may have put something else in the file's place. O_NOFOLLOW: through a symbolic link the agent would write
 * elsewhere, as root. O_NONBLOCK: to open a pipe that nobody reads would block forever one of the few threads that open files. For a
 * file O_NONBLOCK changes nothing.
 */
export const OUTPUT_FLAGS = O_APPEND | O_CREAT | O_NOFOLLOW | O_NONBLOCK | O_WRONLY
export const OUTPUT_MODE = 0o644
