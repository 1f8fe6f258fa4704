// Dispatches a command line for main.ts: finds the command, parses its flags and runs it. It also prints the help, and
// turns thrown errors into a message and an exit code.

import { ArgumentError } from '@kubewire/analysis/errors'
import { parseFlags, printFlags } from '@kubewire/daemon-kit'
import { escapeLine, isOneEditAway, quoteFound } from '@kubewire/kube-model'
import { LimitError } from '@kubewire/kube-model/internal'
import type { CliCommand } from './command.ts'
import { type CommandEntry, commands } from './commands/registry.ts'
import { ClusterError, type ExitCode, exitCode, InputError, printInternalError, UsageError } from './exit-code.ts'
import type { InputSourceFlagValues } from './input/environment-values.ts'
import type { Output } from './output/output.ts'
import { version } from './version.ts'

// Flags follow the syntax of pflag, the flag library of kubectl.
const pflagSyntax = { dialect: 'pflag' } as const

/** Runs one command line. `argv` does not include the program name. */
export async function runCli(argv: readonly string[], output: Output): Promise<ExitCode> {
  const [first = '', second = ''] = argv
  if (first === '--version' || first === 'version') {
    output.writeStdout(`kubewire ${version}\n`)
    return exitCode.ok
  }
  if (first === 'help' && second !== '') return runCli([...argv.slice(1), '--help'], output)
  if (argv.length === 0 || first === '--help' || first === '-h' || first === 'help') {
    output.writeStdout(printOverview(commands))
    return exitCode.ok
  }
  if (first === 'completion') return runCompletion(second, output)
  const entry = commands.find(({ name }) => name === first || name === `${first} ${second}`)
  if (entry === undefined) return handleUnknownCommand(argv, output)
  const { command } = await entry.load()
  return runCommandLine(entry, command, argv.slice(entry.name.split(' ').length), output)
}

async function runCompletion(shell: string, output: Output): Promise<ExitCode> {
  const { printCompletion } = await import('./completion.ts')
  try {
    output.writeStdout(await printCompletion(shell, commands))
    return exitCode.ok
  } catch (error) {
    if (!(error instanceof ArgumentError)) throw error
    output.writeStderr(`kubewire completion: ${escapeLine(error.message)}\n`)
    return exitCode.usage
  }
}

async function runCommandLine(
  entry: CommandEntry,
  command: CliCommand,
  argv: readonly string[],
  output: Output,
): Promise<ExitCode> {
  const parsed = parseFlags(command.flags, argv, pflagSyntax)
  if (parsed.isHelp) {
    output.writeStdout(await printCommandHelp(entry, command))
    return exitCode.ok
  }
  try {
    const [problem] = parsed.problems
    if (problem !== undefined) throw new UsageError(problem.message)
    const [argument] = parsed.args
    if (argument !== undefined && command.takesArguments !== true) {
      // The usual cause is `-f *.yaml`. After the shell expands it, only the first file belongs to the flag.
      throw new UsageError(`expected flags only, found ${quoteFound(argument)}; each file takes its own -f`)
    }
    const isVerbose = parsed.given.has('verbose')
    const invocation = {
      // `CliCommand` erases the type of each command's flag values to `never`.
      values: (await resolveFlagValues(command, parsed.values, parsed.given)) as never,
      explicitFlags: parsed.given,
      args: parsed.args,
      output: isVerbose ? { ...output, isVerbose } : output,
    }
    if (!('allow-downloads' in command.flags) || command.followsInput) return await command.run(invocation)
    const { withSharedDownloads } = await import('@kubewire/manifests/internal')
    return await withSharedDownloads(() => command.run(invocation))
  } catch (error) {
    return reportError(error, entry, output)
  }
}

/** Prints the error that a command threw, and returns the exit code for it. */
function reportError(error: unknown, entry: CommandEntry, output: Output): ExitCode {
  // A `UsageError` is an `ArgumentError`.
  if (error instanceof ArgumentError) {
    output.writeStderr(`kubewire ${entry.name}: ${escapeLine(error.message)}\nSee 'kubewire ${entry.name} --help'.\n`)
    return exitCode.usage
  }
  if (error instanceof InputError || error instanceof LimitError) {
    output.writeStderr(`kubewire ${entry.name}: ${escapeLine(error.message)}\n`)
    return exitCode.unreadable
  }
  if (error instanceof ClusterError) {
    output.writeStderr(`kubewire ${entry.name}: ${escapeLine(error.message)}\n`)
    return exitCode.unreachable
  }
  output.writeStderr(printInternalError(error))
  return exitCode.internal
}

/**
 * Returns the flag values for a command. kubewire.yaml can define environments: named sets of manifests, such as
 * `staging`. If the command has `--env` and does not select environments itself, this selects one as its input.
 */
async function resolveFlagValues(
  command: CliCommand,
  parsedValues: object,
  givenFlagNames: ReadonlySet<string>,
): Promise<object> {
  // An absent `--allow-downloads` must differ from an explicit `false`, because only the latter forbids the downloads
  // of a kustomization (`-k`).
  const values = { ...parsedValues, ...(!givenFlagNames.has('allow-downloads') && { 'allow-downloads': undefined }) }
  if (!('env' in command.flags) || command.handlesEnvFlag) return values
  const { selectEnvironments, withEnvironmentFlags } = await import('./input/environment-values.ts')
  return withEnvironmentFlags(values, givenFlagNames, selectEnvironments(values as InputSourceFlagValues)[0])
}

/** Handles a command line that matches no command. For a command group such as `dns`, it lists the subcommands. */
function handleUnknownCommand(argv: readonly string[], output: Output): ExitCode {
  const [first = ''] = argv
  const subcommands = commands.filter(({ name }) => name.startsWith(`${first} `))
  if (subcommands.length === 0) {
    output.writeStderr(
      `kubewire: unknown command ${quoteFound(first)}${suggestCommands(first)}\nSee 'kubewire --help'.\n`,
    )
    return exitCode.usage
  }
  if (argv.includes('--help') || argv.includes('-h')) {
    output.writeStdout(printOverview(subcommands))
    return exitCode.ok
  }
  const expected = subcommands.map(({ name }) => name.split(' ')[1]).join(' or ')
  const found = argv[1] === undefined ? '' : `, found ${quoteFound(argv[1])}`
  output.writeStderr(`kubewire ${first}: expected ${expected}${found}\n`)
  return exitCode.usage
}

// Returns a "did you mean" hint for a subcommand given without its group (`render`), or for a typo.
function suggestCommands(argument: string): string {
  const similar = commands
    .map(({ name }) => name)
    .filter((name) => name.split(' ').some((part) => part === argument || isOneEditAway(part, argument)))
  return similar.length === 0 ? '' : `; did you mean ${similar.join(', ')}?`
}

function printOverview(entries: readonly CommandEntry[]): string {
  const width = Math.max(...entries.map(({ name }) => name.length)) + 3
  const list = (title: string, group: readonly CommandEntry[]): readonly string[] =>
    group.length === 0 ? [] : [title, ...group.map(({ name, summary }) => `  ${name.padEnd(width)}${summary}`), '']
  const everyday = entries.filter(({ isEveryday }) => isEveryday)
  const others = entries.filter(({ isEveryday }) => !isEveryday)
  return [
    'Render, trace, lint and test Kubernetes DNS, Service and Ingress networking from manifests.',
    '',
    'Usage: kubewire COMMAND (-f FILE|DIRECTORY|CHART|- | -k DIRECTORY | --context NAME) [flags]',
    '',
    ...list('Everyday commands:', everyday),
    ...list(everyday.length > 0 ? 'Other commands:' : 'Commands:', others),
    'Examples (examples/shop is in the repository; you can use your own manifests instead):',
    ...entries.map(({ example }) => `  ${example}`),
    '',
    'Exit codes: 0 success, 1 findings, 2 usage, 3 unreadable input, 4 cluster unreachable, 5 internal error.',
    "Run 'kubewire COMMAND --help' for flags. Shell completion: 'source <(kubewire completion bash)', or zsh.",
    '',
  ].join('\n')
}

async function printCommandHelp(entry: CommandEntry, command: CliCommand): Promise<string> {
  const { ingressFlags } = await import('./input/ingress-flags.ts')
  const { proxyFlags } = await import('./input/proxy-flags.ts')
  const { dnsFlags } = await import('./input/dns-input.ts')
  const daemonFlags = { 'ingress controller': ingressFlags, 'kube-proxy': proxyFlags, 'DNS server': dnsFlags }
  // The help lists the flags that describe one of these daemons under a heading of their own. Commands reuse the flag
  // objects of the tables above, so a flag's daemon is found by object identity. It is undefined for other flags.
  const daemonOf = (flag: unknown): string | undefined =>
    Object.entries(daemonFlags).find(([, table]) => Object.values(table).includes(flag))?.[0]
  const groups = Map.groupBy(Object.entries(command.flags), ([, flag]) => daemonOf(flag))
  const list = (title: string, daemon?: string): readonly string[] =>
    groups.has(daemon) ? [title, printFlags(Object.fromEntries(groups.get(daemon) ?? []), pflagSyntax)] : []
  return [
    `${entry.summary.charAt(0).toUpperCase()}${entry.summary.slice(1)}.`,
    '',
    `Usage: kubewire ${entry.name} ${command.usage}`.trimEnd(),
    '',
    'Example:',
    `  ${entry.example}`,
    '',
    ...list('Flags:'),
    ...Object.keys(daemonFlags).flatMap((daemon) => {
      const isSeldomNeeded = entry.isEveryday || daemon === 'ingress controller'
      return list(`Flags that describe your ${daemon}${isSeldomNeeded ? ' (seldom needed)' : ''}:`, daemon)
    }),
  ].join('\n')
}
