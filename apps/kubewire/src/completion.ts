// `kubewire completion bash|zsh` generates a shell completion script from the command registry and each command's
// flags.

import type { FlagTable } from '@kubewire/daemon-kit'
import type { CommandEntry } from './commands/registry.ts'
import { UsageError } from './exit-code.ts'

/**
 * Returns the script. It contains all command and flag names, so completing does not run kubewire.
 *
 * @throws UsageError when the shell is neither bash nor zsh
 */
export async function printCompletion(shell: string | undefined, entries: readonly CommandEntry[]): Promise<string> {
  if (shell !== 'bash' && shell !== 'zsh') throw new UsageError('expected bash or zsh')
  const flagNamesByCommand = new Map<string, string>()
  for (const { name, load } of entries) flagNamesByCommand.set(name, flagNames((await load()).command.flags))
  const subcommandsByCommand = new Map<string, string[]>()
  for (const { name } of entries) {
    const [first = '', second] = name.split(' ')
    subcommandsByCommand.set(first, [
      ...(subcommandsByCommand.get(first) ?? []),
      ...(second === undefined ? [] : [second]),
    ])
  }
  const withSubcommands = [...subcommandsByCommand].filter(([, words]) => words.length > 0)
  return [
    `# ${shell} completion of kubewire; load it with: source <(kubewire completion ${shell})`,
    ...(shell === 'zsh' ? ['autoload -U +X bashcompinit && bashcompinit'] : []),
    '_kubewire() {',
    '  local current="${COMP_WORDS[COMP_CWORD]}" words=""',
    '  if [[ $current == -* ]]; then',
    '    case "${COMP_WORDS[1]} ${COMP_WORDS[2]}" in',
    // One pattern per command: `"dns diff"*` for two words, or `"lint "*` for one. The space keeps a single word from
    // matching a longer one.
    ...[...flagNamesByCommand].map(
      ([name, words]) => `      "${name}${name.includes(' ') ? '' : ' '}"*) words="${words}" ;;`,
    ),
    '    esac',
    '  elif [[ $COMP_CWORD -eq 1 ]]; then',
    `    words="${[...subcommandsByCommand.keys(), 'completion', 'help', 'version'].join(' ')}"`,
    '  elif [[ $COMP_CWORD -eq 2 ]]; then',
    '    case "${COMP_WORDS[1]}" in',
    ...withSubcommands.map(([command, words]) => `      ${command}) words="${words.join(' ')}" ;;`),
    '      completion) words="bash zsh" ;;',
    '    esac',
    '  fi',
    '  COMPREPLY=($(compgen -W "$words" -- "$current"))',
    '}',
    // `-o default` makes the shell complete file names when the function has no match.
    'complete -o default -F _kubewire kubewire',
    '',
  ].join('\n')
}

function flagNames(flags: FlagTable): string {
  return [...Object.keys(flags), 'help'].map((name) => `--${name}`).join(' ')
}
