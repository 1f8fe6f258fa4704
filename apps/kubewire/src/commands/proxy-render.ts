// `kubewire proxy render` prints the iptables or nftables rules that kube-proxy would install for the objects, first
// for IPv4 and then for IPv6.

import { checkNodeName, nftOptionsOf, printJson, usesNftables } from '@kubewire/analysis/internal'
import { buildNftTable, buildRuleset, printRestore, printSave } from '@kubewire/iptables-gen'
import { planNftLoad } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'
import { type CliCommand, defineCommand } from '../command.ts'
import { UsageError } from '../exit-code.ts'
import { clusterFlags } from '../input/cluster-flags.ts'
import { nftablesLayoutFlags, proxyFlags, readProxySettings } from '../input/proxy-flags.ts'
import { inputFlags, readInput } from '../input/read-input.ts'
import { reportWithoutFailing } from '../output/report-problems.ts'

const flags = {
  ...inputFlags,
  ...clusterFlags,
  ...proxyFlags,
  ...nftablesLayoutFlags,
  family: { kind: 'string', default: 'all', help: 'ipv4, ipv6 or all' },
  output: {
    kind: 'string',
    default: 'text',
    help: 'text (input of iptables-restore, or of nft -f in nftables mode), save (as iptables-save prints it, with built-in chains), nft (input of nft -f) or json',
    shorthand: 'o',
  },
} as const

export const command: CliCommand = defineCommand({
  usage: '-f FILE [flags]',
  flags,
  run: async ({ values, output }) => {
    const families = parseFamilyFlag(values.family)
    if (!['text', 'save', 'nft', 'json'].includes(values.output)) {
      throw new UsageError('expected -o text, save, nft or json')
    }
    const input = await readInput(values, output)
    const settings = await readProxySettings(values, output)
    // Throws if the input has Nodes and `--node` names none of them.
    checkNodeName([input.snapshot], settings)
    if (settings.nftablesLayout !== undefined && ['save', 'json'].includes(values.output))
      throw new UsageError(`-o ${values.output} prints iptables rules and cannot be used with --nftables-layout`)
    // `buildRuleset` returns the iptables rules, and also the Service ports from which the nftables rules are built.
    // The nftables options extend those for iptables, so one object serves both.
    const built = families.map((family) => {
      const options = nftOptionsOf(input, settings, family)
      return { ...buildRuleset(input.snapshot, options), options }
    })
    if (values.output === 'json') {
      output.writeStdout(printJson(built.map(({ ruleset }) => jsonRuleset(ruleset))))
    } else if (values.output === 'nft' || (values.output === 'text' && usesNftables(settings))) {
      const tables = built.map(({ ports, options }) => buildNftTable(ports, options))
      // `undefined` means that no installed table is known, so the script loads the whole table, not a difference.
      output.writeStdout(tables.map((table) => planNftLoad(undefined, table)).join(''))
    } else {
      const print = values.output === 'save' ? printSave : printRestore
      const heading = (family: IpFamily): string => (built.length > 1 ? `# IPv${family}\n` : '')
      output.writeStdout(built.map(({ ruleset }) => heading(ruleset.family) + print(ruleset)).join(''))
    }
    // Errors in objects are printed, but do not fail the command. Unreadable input does.
    return reportWithoutFailing(output, [...input.problems, ...built.flatMap(({ problems }) => problems)])
  },
})

function parseFamilyFlag(text: string): readonly IpFamily[] {
  if (text === 'all') return [4, 6]
  if (text === 'ipv4') return [4]
  if (text === 'ipv6') return [6]
  throw new UsageError(`expected --family ipv4, ipv6 or all, found ${JSON.stringify(text)}`)
}

/** Converts each table's Map of chains to an array, because JSON cannot represent a Map. */
function jsonRuleset(ruleset: ReturnType<typeof buildRuleset>['ruleset']): object {
  const tables = Object.entries(ruleset.tables).map(([name, chains]) => [name, [...(chains?.values() ?? [])]])
  return { family: ruleset.family, tables: Object.fromEntries(tables) as object }
}
