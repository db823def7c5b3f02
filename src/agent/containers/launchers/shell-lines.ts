// Lines that the scripts of both launchers have in common. They mean the same to dash, bash, busybox and mksh.

/** Shells add these variables to the environment of what they start. */
export const UNSET = 'unset PWD OLDPWD SHLVL'

/** Replaces the shell by the program in its arguments, which gets no variables that the shell itself has made. */
export const EXEC_PROGRAM = `${UNSET}; exec "$@"`

/**
 * Makes a shell print a message when a signal kills its child. The message distinguishes a signal from an exit status
 * (guard/recorded-exit.ts). A bash that was started as `sh -c` prints no message while it is in POSIX mode.
 */
export const REPORT_SIGNALS = '[ -z "$BASH_VERSION" ] || set +o posix\n'
