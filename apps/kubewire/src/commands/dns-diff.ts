// `kubewire dns diff` reports the DNS names whose answers differ between two sets of manifests.

import { diffDns } from '@kubewire/analysis'
import { type CliCommand, defineCommand } from '../command.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { dnsFlags, loadPlugins, pluginFlags, readCorefileFlag } from '../input/dns-input.ts'
import { diffFlags, runDiff } from './run-diff.ts'

const flags = { ...diffFlags, ...clusterFlags, ...dnsFlags, ...pluginFlags } as const

export const command: CliCommand = defineCommand({
  usage: '(OLD NEW | --live NEW) [flags]',
  takesArguments: true,
  handlesEnvFlag: true,
  flags,
  run: async (invocation) => {
    const { values, output } = invocation

    const corefile = await readCorefileFlag(values, output)
    const plugins = await loadPlugins(values)
    return runDiff(invocation, (before, after) => diffDns(before, after, corefile, plugins))
  },
})
