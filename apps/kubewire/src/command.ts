// The interface that every file in commands/ implements: a usage line, flags, and a function that runs the command.

import type { FlagTable, FlagValues } from '@kubewire/daemon-kit'
import type { ExitCode } from './exit-code.ts'
import type { Output } from './output/output.ts'

/** The parsed command line, and the streams to write to. */
export interface Invocation<T extends FlagTable> {
  readonly values: FlagValues<T>
  /** The names of the flags that appear on the command line, as opposed to those left at their defaults. */
  readonly explicitFlags: ReadonlySet<string>
  /** The positional arguments. */
  readonly args: readonly string[]
  readonly output: Output
}

/** A command without the types of its flags, so that the registry can list all commands together. */
export interface CliCommand {
  /** The part of the usage line after the command's name, such as `NAME [TYPE]`. */
  readonly usage: string
  /** Whether the command takes positional arguments. If not, they are a usage error. */
  readonly takesArguments?: boolean
  /**
   * Whether the command interprets `--env` itself. That flag names an environment: a set of manifests declared in the
   * project's kubewire.yaml. For any other command with the flag, run-cli.ts resolves it before calling `run`.
   */
  readonly handlesEnvFlag?: boolean
  /** Whether the command keeps running and reads its input again. Each reading then downloads anew. */
  readonly followsInput?: boolean
  readonly flags: FlagTable
  /** `never` stands for the erased flag types. The caller must pass values that were parsed with `flags`. */
  readonly run: (invocation: Invocation<never>) => Promise<ExitCode>
}

/** Defines a command, type-checking its `run` against its own flags. */
export function defineCommand<const T extends FlagTable>(definition: {
  readonly usage: string
  readonly takesArguments?: boolean
  readonly handlesEnvFlag?: boolean
  readonly followsInput?: boolean
  readonly flags: T
  readonly run: (invocation: Invocation<T>) => Promise<ExitCode>
}): CliCommand {
  return definition as unknown as CliCommand
}
