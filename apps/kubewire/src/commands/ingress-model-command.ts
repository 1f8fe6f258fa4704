// The common part of `kubewire ingress render`, `list`, `backends` and `certs`. Each reads Kubernetes objects,
// translates them into the ingress controller's model (its nginx servers, backends and certificates), and prints part
// of that model as text or JSON.

import { findController } from '@kubewire/analysis/internal'
import type { FlagTable, FlagValues } from '@kubewire/daemon-kit'
import type { Model } from '@kubewire/nginx-gen'
import { type CliCommand, defineCommand, type Invocation } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { ingressFlags, ingressOptionsOf } from '../input/ingress-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { reportWithoutFailing } from '../output/output.ts'
import { printTextOrJson, textOrJson } from '../output/text-or-json.ts'

const flags = { ...inputFlags, ...clusterFlags, ...ingressFlags, ...textOrJson } as const

/**
 * Defines a command that prints the model with `text` or `json`, depending on `--output`. With `takesArguments`, the
 * command accepts at most one positional argument, such as a host, which both functions receive.
 */
export function defineModelCommand<const T extends FlagTable>(definition: {
  readonly usage: string
  readonly takesArguments?: boolean
  readonly flags: T
  readonly text: (model: Model, argument: string | undefined, values: FlagValues<T>) => string
  /** A message for standard error when `text` returns an empty string. */
  readonly emptyMessage?: string
  readonly json: (model: Model, argument: string | undefined) => unknown
}): CliCommand {
  const { usage, takesArguments = false, text, json, emptyMessage } = definition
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
      // The flags that the user gave (`invocation.given`) override the arguments of an ingress controller in the input.
      const { value: model, problems } = findController(input, ingressOptionsOf(values, invocation.given)).translation
      const data = printTextOrJson(
        values.output,
        () => text(model, argument, values),
        () => json(model, argument),
      )
      output.data(data)
      if (data === '' && emptyMessage !== undefined) output.note(`${emptyMessage}\n`)
      // Errors in objects are printed, but do not fail the command. Unreadable input does.
      return reportWithoutFailing(output, [...input.problems, ...problems])
    },
  })
}
