// `kubewire dns explain` traces one DNS query through the plugins of a Corefile. If the client is a Pod, it also
// tries the search domains of the Pod's resolv.conf.

import { explainDns } from '@kubewire/analysis'
import { typeNumber } from '@kubewire/dns-core/internal'
import { type CliCommand, defineCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags, pluginFlags, readCorefileWithPlugins } from '../input/dns-input.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { writeStderrLines } from '../output/output.ts'
import { reportTraceAndProblems } from '../output/report-problems.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...dnsFlags,
  ...pluginFlags,
  client: {
    kind: 'string',
    default: '',
    help: 'an address, or pod/[NAMESPACE/]NAME or deploy/[NAMESPACE/]NAME, whose dnsPolicy and dnsConfig then apply',
  },
  output: { kind: 'string', default: 'text', help: 'text or json', shorthand: 'o' },
} as const

export const command: CliCommand = defineCommand({
  usage: 'NAME [TYPE] -f FILE [flags]',
  takesArguments: true,
  flags,
  run: async ({ values, args, output }) => {
    const [name, type = 'A', ...rest] = args
    if (name === undefined || typeNumber(type) === undefined || rest.length > 0) {
      throw new UsageError(
        `expected NAME [TYPE] such as tea.shop.svc.cluster.local AAAA, found ${JSON.stringify(args.join(' '))}`,
      )
    }
    const input = await readInput(values, output)
    // The Corefile is that of `--corefile`, or else the one among the Kubernetes objects in `input.snapshot`.
    const { explanation, problems, notes } = await explainDns(input, {
      ...values,
      name,
      type,
      corefile: await readCorefileWithPlugins(input, values, output),
    })
    writeStderrLines(output, notes)
    return reportTraceAndProblems(output, values.output, explanation, problems)
  },
})
