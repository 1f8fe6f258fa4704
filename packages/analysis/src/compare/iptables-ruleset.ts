// Adapts an iptables ruleset for `kubewire proxy compare`, which lists its Service destinations and simulates packets
// in it.

import { type Rule, type Ruleset, simulatePacket } from '@kubewire/iptables-gen'
import { chainNames, exactDestinationOf, isProxyChain } from '@kubewire/iptables-gen/internal'
import { distributionOf } from './packet-outcomes.ts'
import type { ComparedRuleset } from './proxy-sides.ts'

/**
 * Wraps an iptables ruleset. Only kube-proxy's chains are simulated, because the rules of a CNI plugin or firewall stay
 * in place when the proxy is replaced.
 */
export function wrapIptablesRuleset(fullRuleset: Ruleset): ComparedRuleset {
  const ruleset = onlyProxyChains(fullRuleset)
  const natRules = (chain: string): readonly Rule[] => ruleset.tables.nat?.get(chain)?.rules ?? []
  return {
    listDestinations: () =>
      [chainNames.services, chainNames.nodePorts].flatMap(natRules).flatMap((rule) => {
        const { address, port } = exactDestinationOf(rule)
        const protocol = rule.matches.find((match) => match.kind === 'protocol')?.protocol
        return port === undefined || protocol === undefined ? [] : { protocol, address, port }
      }),
    simulate(packet, machine) {
      const { outcomes } = simulatePacket(ruleset, packet, machine)
      const visitedChains = [...new Set(outcomes.flatMap(({ steps }) => steps.map(({ rule }) => jumpTargetOf(rule))))]
      // Returns the match conditions of all rules in the visited chains whose name has this prefix.
      const matchesIn = (prefix: RegExp): Rule['matches'] =>
        visitedChains.flatMap((chain) => (prefix.test(chain) ? natRules(chain).flatMap(({ matches }) => matches) : []))
      return {
        // Ignore the ICMP message of a reject, which differs between iptables and nftables mode.
        outcomes: distributionOf(outcomes.map(({ rejectsWith: _, ...outcome }) => outcome)),
        // kube-proxy implements session affinity with the `recent` match, in a Service port's chain for the traffic
        // policy Cluster (KUBE-SVC-) or Local (KUBE-SVL-).
        affinitySeconds: matchesIn(/^KUBE-SV[CL]-/).find((match) => match.kind === 'recent')?.seconds ?? 0,
        // KUBE-FW- chains check `loadBalancerSourceRanges`. The other chains check for a source in the Pod network.
        sourceRanges: matchesIn(/^KUBE-(?:FW|EXT|SV[CL])-/).flatMap((match) =>
          match.kind === 'source' ? match.cidr : [],
        ),
        // The simulator records an assumption for each condition that it cannot evaluate.
        unsupportedRule: outcomes.flatMap(({ assumptions }) => assumptions)[0],
      }
    },
  }
}

/** Reduces the built-in chains to their jumps into kube-proxy's chains, which makes all other chains unreachable. */
function onlyProxyChains({ family, tables }: Ruleset): Ruleset {
  // `isProxyChain` excludes KUBE-FIREWALL, because kube-proxy shares that chain with the kubelet.
  const jumpsToProxyChain = (rule: Rule): boolean =>
    isProxyChain(jumpTargetOf(rule)) || jumpTargetOf(rule) === chainNames.firewall
  const reducedTables = Object.entries(tables).map(([table, chains = new Map()]) => {
    // Only built-in chains have a policy. It becomes ACCEPT, so that a firewall's DROP policy has no effect either.
    const reducedChains = [...chains.values()].map((chain) =>
      chain.policy === undefined ? chain : { ...chain, policy: 'ACCEPT', rules: chain.rules.filter(jumpsToProxyChain) },
    )
    return [table, new Map(reducedChains.map((chain) => [chain.name, chain]))]
  })
  return { family, tables: Object.fromEntries(reducedTables) as Ruleset['tables'] }
}

/** Returns the chain that a rule jumps to, or `''` if it does not jump. */
function jumpTargetOf(rule: Rule | undefined): string {
  return rule?.target?.kind === 'jump' ? rule.target.chain : ''
}
