// The common part of `kubewire ingress render`, `list`, `backends` and `certs`. Each reads Kubernetes objects,
// translates them into the ingress controller's model (its nginx servers, backends and certificates), and prints part
// of that model as text or JSON.

import { resolveCluster } from '@kubewire/analysis/internal'
import type { FlagTable, FlagValues } from '@kubewire/daemon-kit'
import type { Model } from '@kubewire/nginx-gen'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { reportWithoutFailing } from '../output/report-problems.ts'
import { printTextOrJson, textOrJsonFlags } from '../output/text-or-json.ts'

const flags = { ...inputFlags, ...clusterFlags, ...ingressFlags, ...textOrJsonFlags } as const

/**
 * Defines a command that prints the model with `printText` or `toJson`, depending on `--output`. With `takesArguments`,
 * the command accepts at most one positional argument, such as a host, which both functions receive.
 */
export function defineIngressModelCommand<const T extends FlagTable>(definition: {
  readonly usage: string
  readonly takesArguments?: boolean
  readonly flags: T
  readonly printText: (model: Model, argument: string | undefined, values: FlagValues<T>) => string
  /** A message for standard error when `printText` returns an empty string. */
  readonly emptyMessage?: string
  readonly toJson: (model: Model, argument: string | undefined) => unknown
}): CliCommand {
  const { usage, takesArguments = false, printText, toJson, emptyMessage } = definition
  return defineCommand({
    usage,
    takesArguments,
    flags: { ...flags, ...definition.flags },
    run: async (invocation: Invocation<FlagTable>) => {
      const values = invocation.values as unknown as FlagValues<typeof flags> & FlagValues<T>
      const { args, output } = invocation
      const [argument, ...more] = args
      if (more.length > 0) throw new UsageError(`expected one name, found ${args.join(' ')}`)
      const input = await readInput(values, output)
      // The flags that the user gave override the arguments of an ingress controller in the input.
      const ingress = ingressOptionsOf(values, invocation.explicitFlags)
      const { value: model, problems } = resolveCluster(input, { ingress }).replacement().translation
      const data = printTextOrJson(
        values.output,
        () => printText(model, argument, values),
        () => toJson(model, argument),
      )
      output.writeStdout(data)
      if (data === '' && emptyMessage !== undefined) output.writeStderr(`${emptyMessage}\n`)
      // Errors in objects are printed, but do not fail the command. Unreadable input does.
      return reportWithoutFailing(output, [...input.problems, ...problems])
    },
  })
}
