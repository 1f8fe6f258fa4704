// `kubewire proxy compare` compares a dump of a node's iptables or nftables rules with the rules that kube-proxy-ts
// (this project's kube-proxy) would install there.

import { compareProxy } from '@kubewire/analysis/internal'
import { type CliCommand, defineCommand } from '../command.ts'
import { comparisonFlags, createComparisonReporter, readDump } from '../compare/compare-command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { nftablesLayoutFlags, proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...proxyFlags,
  ...nftablesLayoutFlags,
  node: { kind: 'string', default: '', help: 'the node on which the rules were saved' },
  rules: {
    kind: 'string',
    default: '',
    help: 'a file (or -) with the output of iptables-save and ip6tables-save, or of nft list ruleset',
  },
  ...comparisonFlags,
} as const

export const command: CliCommand = defineCommand({
  usage: '--rules FILE --node NAME (-f FILE | --context NAME) [flags]',
  flags,
  run: async ({ values, output }) => {
    const report = createComparisonReporter(values.output, output)
    if (values.node === '') throw new UsageError('expected --node NAME')
    // `values.filename` (`-f`) is passed to check that the two flags do not both read standard input.
    const savedRules = await readDump('--rules', values.rules, values.filename, output)
    const settings = await readProxySettings(values, output)
    const input = await readInput(values, output)
    // A filtered input has only some of the Services, so destinations that appear only in the dump are not compared.
    const hasPartialInput = values.namespace !== '' || values.selector !== ''
    const progress = (text: string): void => output.showProgress?.(text)
    const running = { savedRules, configFile: values.config, runningVersion: values['running-version'] }
    return report(compareProxy(input, { ...settings, ...running, hasPartialInput, progress }), input.problems)
  },
})
