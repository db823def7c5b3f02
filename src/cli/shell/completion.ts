// mesos completion: a script that makes a shell complete the command lines of `mesos`.

import { defineFlags } from '../../base/flags.ts'
import type { Command } from './main.ts'

/** The scripts ask `mesos __autocomplete__`, as the script of Mesos' own commands does. */
const SCRIPTS: Readonly<Record<string, string>> = {
  bash: `# To use it now and in new shells: echo 'source <(mesos completion bash)' >> ~/.bashrc; exec bash
_mesos() {
  local cur="\${COMP_WORDS[COMP_CWORD]}" found
  # Bash takes --flag=value for three words.
  [ "$cur" = = ] && cur=
  found=$("\${COMP_WORDS[0]}" __autocomplete__ "$cur" "\${COMP_WORDS[@]:1:COMP_CWORD-1}" "$cur" 2>/dev/null)
  COMPREPLY=($(compgen -W "\${found#*$'\\n'}" -- "$cur"))
  [[ "\${COMPREPLY[0]}" == *= ]] && compopt -o nospace
  return 0
}
complete -o default -F _mesos mesos
`,
  zsh: `#compdef mesos
# To use it now and in new shells: echo 'source <(mesos completion zsh)' >> ~/.zshrc; exec zsh
(( $+functions[compdef] )) || { autoload -Uz compinit && compinit }
_mesos() {
  local found="$(\${words[1]} __autocomplete__ "\${words[CURRENT]}" "\${(@)words[2,CURRENT-1]}" "\${words[CURRENT]}" 2>/dev/null)"
  local -a all=(\${(s: :)found#*$'\\n'})
  local -a open=(\${(M)all:#*=}) whole=(\${all:#*=})
  (( $#open )) && compadd -S '' -- $open
  (( $#whole )) && compadd -- $whole
  (( $#all )) || _files
}
compdef _mesos mesos
`,
  fish: `# To use it in new shells: mesos completion fish > ~/.config/fish/completions/mesos.fish
function __mesos_words
  set -l before (commandline -opc)
  set -l program $before[1]
  set -e before[1]
  set -l current (commandline -ct)
  $program __autocomplete__ "$current" $before "$current" 2>/dev/null | tail -n +2 | string split -n ' '
end
complete -c mesos -f -a '(__mesos_words)'
`,
}

const none = defineFlags({})
const shells = Object.keys(SCRIPTS)

export const completionCommand: Command<typeof none> = {
  name: 'mesos completion',
  summary:
    'Print a shell script that completes commands, flags, IDs and names. Its first lines explain how to install it.',
  flags: none,
  positionals: [{ name: 'SHELL', required: true, help: shells.join(', '), values: shells }],
  examples: ['source <(mesos completion bash)'],
  check: (_, [shell]) =>
    shell === undefined || Object.hasOwn(SCRIPTS, shell)
      ? []
      : [`Unsupported shell '${shell}'; expected one of ${shells.join(', ')}.`],
  run: async (_, { positional: [shell = ''] }) => {
    process.stdout.write(SCRIPTS[shell]!)
    return 0
  },
}
