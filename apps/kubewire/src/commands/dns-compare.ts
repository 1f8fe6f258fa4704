// `kubewire dns compare` queries a running DNS server, and compares its answers with those that coredns-ts (this
// project's CoreDNS) would give for the same Kubernetes objects.

import { setTimeout as sleep } from 'node:timers/promises'
import { compareDns, type DnsCompareIo } from '@kubewire/analysis/internal'
import { type Ip, parseIp } from '@kubewire/kube-model'
import { type CliCommand, defineCommand } from '../command.ts'
import { comparisonFlags, createComparisonReporter } from '../compare/compare-command.ts'
import { createDnsClient } from '../compare/dns-client.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags, selectsCluster } from '../input/cluster-flags.ts'
import { dnsFlags, pluginFlags, readCorefileWithPlugins } from '../input/dns-input.ts'
import { inputFlags, readInput } from '../input/read-input.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...dnsFlags,
  ...pluginFlags,
  server: { kind: 'string', default: '', help: 'the IP address of the DNS server to ask, with :PORT unless it is 53' },
  tcp: { kind: 'bool', default: false, help: 'ask over TCP only, as kubectl port-forward needs' },
  rate: { kind: 'int', default: 100, help: 'the most queries to send in a second' },
  ...comparisonFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '--server ADDRESS (-f FILE | --context NAME) [flags]',
  flags,
  run: async ({ values, output }) => {
    const report = createComparisonReporter(values.output, output)
    const server = parseServerFlag(values.server)
    if (values.rate < 1) throw new UsageError(`expected --rate of 1 or more, found ${values.rate}`)
    const input = await readInput(values, output)
    const corefile = await readCorefileWithPlugins(input, values, output)
    let isFirstRead = true
    // `compareDns` repeats the queries whose answers differ, and calls `read` before each round. The first call reuses
    // the input read above. Later calls read a live cluster again, because its objects may have changed, and suppress
    // the notes that reading prints.
    const read: DnsCompareIo['readInput'] = async () => {
      const readsAgain = !isFirstRead && selectsCluster(values)
      isFirstRead = false
      return { input: readsAgain ? await readInput(values, { ...output, writeStderr: () => {} }) : input, corefile }
    }
    const client = createDnsClient({ ...server, usesTcp: values.tcp, queriesPerSecond: values.rate })
    try {
      const progress = (text: string, isSlow?: boolean): void => output.showProgress?.(text, isSlow)
      return report(
        await compareDns({ readInput: read, sendQuery: client.sendQuery, sleep, progress }, values['running-version']),
        input.problems,
      )
    } finally {
      client.close()
    }
  },
})

/** Parses `--server`. A hostname is rejected, because resolving it would send a query to another server. */
function parseServerFlag(text: string): { readonly ip: Ip; readonly port: number } {
  const bracketed = /^\[(.*)\](?::(\d+))?$/.exec(text)
  const ipv4WithPort = /^([^:]*):(\d+)$/.exec(text)
  const [, host = text, portText = '53'] = bracketed ?? ipv4WithPort ?? []
  const ip = parseIp(host)
  const port = Number(portText)
  if (ip !== undefined && port >= 1 && port <= 65_535) return { ip, port }
  throw new UsageError(
    `expected --server with an IP address such as 10.96.0.10 or 127.0.0.1:5353, found ${JSON.stringify(text)}`,
  )
}
