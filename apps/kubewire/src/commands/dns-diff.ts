// `kubewire dns diff` reports the DNS names whose answers differ between two sets of manifests.

import { diffDns } from '@kubewire/analysis'
import { type CliCommand, defineCommand } from '../command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags, pluginFlags, readCorefile, readPlugins } from '../input/dns-input.ts'
import { diffFlags, runDiff } from './run-diff.ts'

const flags = { ...diffFlags, ...clusterFlags, ...dnsFlags, ...pluginFlags } as const

export const command: CliCommand = defineCommand({
  usage: '(OLD NEW | --live NEW) [flags]',
  takesArguments: true,
  choosesEnvironments: true,
  flags,
  run: async (invocation) => {
    const { values, output } = invocation

    const corefile = await readCorefile(values, output)
    const plugins = await readPlugins(values)
    return runDiff(invocation, (before, after) => diffDns(before, after, corefile, plugins))
  },
})
