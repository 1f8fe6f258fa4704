// Prints chains and rulesets as iptables-restore input or iptables-save output. User-defined chains are declared in
// order of name, because iptables-nft keeps them in a sorted list, and any other order makes a large restore take
// quadratic time. Only built-in chains, such as INPUT, have a `policy`, which is how this file recognizes them.

import { compareText, type IpFamily } from '@kubewire/kube-model'
import type { Chain } from '../ruleset/chain.ts'
import { type Ruleset, tableNames } from '../ruleset/ruleset.ts'
import { printRestoreArguments, printSaveRule } from './print-rule.ts'

// The order in which iptables-save prints the built-in chains.
const hookOrder = ['PREROUTING', 'INPUT', 'FORWARD', 'OUTPUT', 'POSTROUTING']

/** Prints the rules of a chain as iptables-restore lines, each ending with a newline. */
export function printRestoreChain(chain: Chain, family: IpFamily): string {
  const start = `-A ${chain.name}`
  let text = ''
  // `printRestoreArguments` puts a space before each argument, including the first.
  for (const rule of chain.rules) text += `${start}${printRestoreArguments(rule, family)}\n`
  return text
}

/** Prints the rules of a chain as iptables-save does, each ending with a newline. */
export function printSaveChain(chain: Chain, family: IpFamily): string {
  let text = ''
  for (const rule of chain.rules) text += printRuleLine(chain, printSaveRule(rule, family))
  return text
}

/**
 * Prints a ruleset as input for `iptables-restore --noflush`, which flushes and refills the chains that the input
 * declares, and leaves all others alone. The built-in chains are omitted, and with them the jumps to the KUBE-* chains;
 * `generateRules` returns text that includes those jumps. An empty KUBE-FIREWALL is omitted too, because declaring it
 * would flush the rules that other programs keep there.
 *
 * @example
 * printRestore(buildRuleset(snapshot, proxyOptions({ family: 4, nodeName: 'node-a' })).ruleset)
 */
export function printRestore(ruleset: Ruleset): string {
  const parts: string[] = []
  // `tableNames` has nat before filter, but kube-proxy writes filter first.
  for (const name of [...tableNames].reverse()) {
    const table = ruleset.tables[name]
    if (table === undefined) continue
    const chains: Chain[] = []
    for (const chain of table.values())
      if (chain.policy === undefined && !isEmptyKubeFirewall(chain)) chains.push(chain)
    chains.sort((a, b) => compareText(a.name, b.name))
    parts.push(`*${name}\n`)
    for (const chain of chains) parts.push(`:${chain.name} - [0:0]\n`)
    for (const chain of chains) parts.push(printRestoreChain(chain, ruleset.family))
    parts.push('COMMIT\n')
  }
  return parts.join('')
}

/** Prints a ruleset as iptables-save would, with zero counters and without its comment lines. */
export function printSave(ruleset: Ruleset): string {
  let text = ''
  for (const name of tableNames) {
    const table = ruleset.tables[name]
    if (table === undefined) continue
    const builtIn = [...table.values()].filter((chain) => chain.policy !== undefined)
    builtIn.sort((a, b) => hookOrder.indexOf(a.name) - hookOrder.indexOf(b.name))
    const userChains = [...table.values()].filter((chain) => chain.policy === undefined)
    userChains.sort((a, b) => compareText(a.name, b.name))
    text += `*${name}\n`
    for (const chain of [...builtIn, ...userChains]) text += `:${chain.name} ${chain.policy ?? '-'} [0:0]\n`
    for (const chain of [...builtIn, ...userChains]) text += printSaveChain(chain, ruleset.family)
    text += 'COMMIT\n'
  }
  return text
}

function printRuleLine(chain: Chain, args: string): string {
  return args === '' ? `-A ${chain.name}\n` : `-A ${chain.name} ${args}\n`
}

function isEmptyKubeFirewall(chain: Chain): boolean {
  return chain.name === 'KUBE-FIREWALL' && chain.rules.length === 0
}
