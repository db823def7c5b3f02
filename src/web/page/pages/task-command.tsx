// The command of a task, without its secrets.

import type { ShownCommand } from '../../../messages/task-details.ts'

export interface CommandProps {
  readonly command: ShownCommand | undefined
  /** Why the command is not known. */
  readonly missing: string | undefined
}

export function Command({ command, missing }: CommandProps) {
  if (!command) return missing ? <p class="note">The command is unavailable: {missing}.</p> : null
  const { environment = [], uris = [] } = command
  return (
    <section class="command boxed" aria-label="Command">
      <pre tabIndex={0} aria-label="Command line">
        {lineOf(command)}
      </pre>
      {uris.length > 0 && (
        <details>
          <summary>Fetched URIs: {uris.length}</summary>
          <ul class="plain">
            {uris.map(uri => (
              <li key={uri}>
                <code>{uri}</code>
              </li>
            ))}
          </ul>
        </details>
      )}
      {environment.length > 0 && (
        <details>
          <summary>Environment: {environment.length}</summary>
          <dl class="variables">
            {environment.map(({ name, value }) => (
              <div key={name}>
                <dt>{name}</dt>
                <dd>{value ?? <span class="none">not shown</span>}</dd>
              </div>
            ))}
          </dl>
        </details>
      )}
    </section>
  )
}

/** The command as a shell command line. */
function lineOf({ shell, value = '', arguments: argv = [] }: ShownCommand): string {
  if (shell) return value
  // The first argument is the name by which the program is started.
  return [value, ...argv.slice(1)].map(quoted).join(' ')
}

const quoted = (word: string): string =>
  /^[\w@%+=:,./-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`
