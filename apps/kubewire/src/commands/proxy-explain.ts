// `kubewire proxy explain` traces one packet through kube-proxy's iptables or nftables rules. The rules are generated
// from Kubernetes objects (manifests or a cluster), or read from a dump of a node's rules (`--rules`).

import { explainProxy } from '@kubewire/analysis'
import { type CliCommand, defineCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags, selectsCluster } from '../input/cluster-flags.ts'
import { nftablesLayoutFlags, proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { inputFlags, inputPathsOf, readInput } from '../input/read-input.ts'
import { readFileOrStdin } from '../input/read-text.ts'
import { writeStderrLines } from '../output/output.ts'
import { reportTraceAndProblems } from '../output/report-problems.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...proxyFlags,
  ...nftablesLayoutFlags,
  from: {
    kind: 'string',
    default: '',
    help: 'source: an address, pod/[NAMESPACE/]NAME, deploy/[NAMESPACE/]NAME or node/NAME',
  },
  to: {
    kind: 'string',
    default: '',
    help: 'destination: ADDRESS:PORT, svc/[NAMESPACE/]NAME[:PORT] or node/NAME:PORT',
  },
  protocol: { kind: 'string', default: '', help: 'tcp, udp or sctp; default: that of the Service port, else tcp' },
  rules: {
    kind: 'string',
    default: '',
    help: 'trace these rules instead: a file (or -) with the output of iptables-save, iptables -S or nft list ruleset',
  },
  'node-address': { kind: 'list', default: [], help: "the node's own IP addresses" },
  'in-interface': { kind: 'string', default: '', help: 'the interface that the packet arrives on' },
  'out-interface': { kind: 'string', default: '', help: 'the interface that the packet leaves by' },
  ipsets: { kind: 'string', default: '', help: 'a file with the output of ipset save' },
  output: { kind: 'string', default: 'text', help: 'text or json', shorthand: 'o' },
} as const

export const command: CliCommand = defineCommand({
  usage: '--from PLACE --to PLACE (-f FILE | --rules FILE) [flags]',
  flags,
  run: async ({ values, output }) => {
    if (values.from === '' || values.to === '') throw new UsageError('expected --from and --to')
    if (values.rules === '-' && values.filename.includes('-')) {
      throw new UsageError('expected standard input to be used once, found --rules - and -f -')
    }
    // With `--rules`, objects are optional: they are read only if the command line names manifests or a cluster.
    const needsObjects = values.rules === '' || inputPathsOf(values).length > 0 || selectsCluster(values)
    const input = needsObjects ? await readInput(values, output) : []
    const rules =
      values.rules === '' ? undefined : { text: await readFileOrStdin(values.rules, output), fileName: values.rules }
    const { explanation, problems, notes } = explainProxy(input, {
      ...values,
      ...(await readProxySettings(values, output)),
      rules,
      nodeAddresses: values['node-address'],
      inInterface: values['in-interface'],
      outInterface: values['out-interface'],
      ipSets: values.ipsets === '' ? '' : await readFileOrStdin(values.ipsets, output),
    })
    writeStderrLines(output, notes)
    return reportTraceAndProblems(output, values.output, explanation, problems)
  },
})
