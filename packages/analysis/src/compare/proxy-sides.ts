// Wraps an iptables ruleset or an nftables table of one IP family in a common interface, so that `proxy compare` can
// simulate packets in either proxy mode.

import {
  chainNames,
  isProxyChain,
  type Machine,
  type Packet,
  type Rule,
  type Ruleset,
  simulateNftPacket,
  simulatePacket,
  type TraceableTable,
} from '@kubewire/iptables-gen'
import { exactDestinationOf } from '@kubewire/iptables-gen/internal'
import type { Cidr } from '@kubewire/kube-model'
import { distributionOf, type OutcomeDistribution } from './packet-outcomes.ts'

/** An inclusive range of IP addresses. */
export type SourceRange = Pick<Cidr, 'first' | 'last'>

/** What one ruleset does with a packet. */
export interface PacketResult {
  /** The possible outcomes with their probabilities, since a Service chooses an endpoint at random. */
  readonly outcomes: OutcomeDistribution
  /** The session affinity timeout, or 0 without session affinity. */
  readonly affinitySeconds: number
  /** The ranges that the packet's source was checked against: load balancer source ranges and the Pod network. */
  readonly sourceRanges: readonly SourceRange[]
  /** A rule or condition that the packet reached and the simulator does not understand. */
  readonly unsupportedRule: string | undefined
}

/** A destination that has a Service rule. `address` is undefined for a node port. */
export interface RuleDestination {
  readonly protocol: string
  readonly address: string | undefined
  readonly port: number
}

/**
 * One of the two rulesets of `proxy compare`. `listDestinations` lists its destinations. `simulate` follows a packet through it
 * on a node whose own addresses and other state are in `machine`.
 */
export interface ComparedRuleset {
  readonly listDestinations: () => readonly RuleDestination[]
  readonly simulate: (packet: Packet, machine: Machine) => PacketResult
}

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

/** Wraps the nftables table `kube-proxy`. */
export function wrapNftablesTable(table: TraceableTable): ComparedRuleset {
  const keysOf = (map: string): readonly (readonly string[])[] =>
    table.maps.get(map)?.elements.map(({ key }) => key.split(' . ')) ?? []
  return {
    listDestinations: () =>
      // A key is `ADDRESS . PROTOCOL . PORT`, or `PROTOCOL . PORT` for a node port.
      [...keysOf('service-ips'), ...keysOf('service-nodeports')].map((key) => ({
        address: key.at(-3),
        protocol: key.at(-2) ?? '',
        port: Number(key.at(-1)),
      })),
    simulate(packet, machine) {
      const outcomes = simulateNftPacket(table, packet, machine)
      const visitedChains = new Set(outcomes.flatMap(({ chains }) => chains))
      const rules = [...visitedChains].flatMap((chain) => table.chains.get(chain)?.rules ?? [])
      // A `remember` action adds the client to an affinity set, whose timeout is the affinity timeout.
      const [affinitySet] = rules.flatMap(({ action }) => (action.kind === 'remember' ? action.set : []))
      return {
        outcomes: distributionOf(outcomes),
        affinitySeconds: table.sets.get(affinitySet ?? '')?.timeoutSeconds ?? 0,
        sourceRanges: rules.flatMap(sourceRangesOfRule),
        // The parser marks a rule that it does not understand as `unread`.
        unsupportedRule: rules.flatMap((rule) => (rule.action.kind === 'unread' && 'text' in rule ? rule.text : []))[0],
      }
    },
  }
}

type NftRule = NonNullable<ReturnType<TraceableTable['chains']['get']>>['rules'][number]
type NftCondition = NftRule['when'][number]

function sourceRangesOfRule({ when: conditions, action }: NftRule): readonly SourceRange[] {
  const ranges = conditions.flatMap(sourceRangesOfCondition)
  if (action.kind === 'verdict' && action.verdict.kind === 'drop') return ranges
  // In a rule that does not drop, a single source address is an endpoint whose connections to itself are masqueraded
  // (hairpin), and not a source range.
  return ranges.filter(({ first, last }) => first !== last)
}

/** Returns the ranges against which a condition tests the source address. */
function sourceRangesOfCondition(condition: NftCondition): readonly SourceRange[] {
  if (condition.kind === 'not') return sourceRangesOfCondition(condition.condition)
  if (condition.kind === 'source-not-among') return condition.cidrs
  if (condition.kind === 'in-ranges') return condition.field === 'saddr' ? condition.ranges : []
  return condition.kind === 'address' && condition.field === 'saddr' ? [condition.cidr] : []
}
