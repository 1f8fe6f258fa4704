// The Service rules of one IP family, in either mode, as something to send packets through.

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
import { soleDestination } from '@kubewire/iptables-gen/internal'
import type { Cidr } from '@kubewire/kube-model'
import { type Fate, fateOf } from './packet-fate.ts'

/** Both ends are included. */
export type AddressRange = Pick<Cidr, 'first' | 'last'>

/** What one side does with a packet. */
export interface PacketAnswer {
  readonly fate: Fate
  /** For how long the client stays with its endpoint; 0 without session affinity. */
  readonly affinitySeconds: number
  /** The ranges that its source was checked against: those of a load balancer, and the Pod network. */
  readonly sourceRanges: readonly AddressRange[]
  /** A rule or condition on its way that is not understood. */
  readonly unknown: string | undefined
}

/** A destination for which there is a rule. A node port has no address. */
export interface RuleTarget {
  readonly protocol: string
  readonly address: string | undefined
  readonly port: number
}

/** One side of `proxy compare`. */
export interface ProxySide {
  readonly targets: () => readonly RuleTarget[]
  readonly ask: (packet: Packet, machine: Machine) => PacketAnswer
}

/** The proxy's chains alone: the rules of a CNI or a firewall stay when the proxy is replaced. */
export function iptablesSide(whole: Ruleset): ProxySide {
  const isOwn = (rule: Rule): boolean => isProxyChain(jumpOf(rule)) || jumpOf(rule) === chainNames.firewall
  const tables = Object.entries(whole.tables).map(([table, chains = new Map()]) => {
    const own = [...chains.values()].map((chain) =>
      chain.policy === undefined ? chain : { ...chain, policy: 'ACCEPT', rules: chain.rules.filter(isOwn) },
    )
    return [table, new Map(own.map((chain) => [chain.name, chain]))]
  })
  const ruleset: Ruleset = { family: whole.family, tables: Object.fromEntries(tables) as Ruleset['tables'] }
  const natRules = (chain: string): readonly Rule[] => ruleset.tables.nat?.get(chain)?.rules ?? []
  return {
    targets: () =>
      [chainNames.services, chainNames.nodePorts].flatMap(natRules).flatMap((rule) => {
        const { address, port } = soleDestination(rule)
        const protocol = rule.matches.find((match) => match.kind === 'protocol')?.protocol
        return port === undefined || protocol === undefined ? [] : { protocol, address, port }
      }),
    ask(packet, machine) {
      const { outcomes } = simulatePacket(ruleset, packet, machine)
      const entered = [...new Set(outcomes.flatMap(({ steps }) => steps.map(({ rule }) => jumpOf(rule))))]
      const matchesIn = (prefix: RegExp): Rule['matches'] =>
        entered.flatMap((chain) => (prefix.test(chain) ? natRules(chain).flatMap(({ matches }) => matches) : []))
      return {
        // The two modes reject with different ICMP messages.
        fate: fateOf(outcomes.map(({ rejectsWith: _, ...outcome }) => outcome)),
        affinitySeconds: matchesIn(/^KUBE-SV[CL]-/).find((match) => match.kind === 'recent')?.seconds ?? 0,
        sourceRanges: matchesIn(/^KUBE-(?:FW|EXT|SV[CL])-/).flatMap((match) =>
          match.kind === 'source' ? match.cidr : [],
        ),
        unknown: outcomes.flatMap(({ assumptions }) => assumptions)[0],
      }
    },
  }
}

function jumpOf(rule: Rule | undefined): string {
  return rule?.target?.kind === 'jump' ? rule.target.chain : ''
}

/** The table `kube-proxy`. */
export function nftablesSide(table: TraceableTable): ProxySide {
  const keysOf = (map: string): readonly (readonly string[])[] =>
    table.maps.get(map)?.elements.map(({ key }) => key.split(' . ')) ?? []
  return {
    targets: () =>
      [...keysOf('service-ips'), ...keysOf('service-nodeports')].map((key) => ({
        address: key.at(-3),
        protocol: key.at(-2) ?? '',
        port: Number(key.at(-1)),
      })),
    ask(packet, machine) {
      const outcomes = simulateNftPacket(table, packet, machine)
      const entered = new Set(outcomes.flatMap(({ chains }) => chains))
      const rules = [...entered].flatMap((chain) => table.chains.get(chain)?.rules ?? [])
      const [affinity] = rules.flatMap(({ action }) => (action.kind === 'remember' ? action.set : []))
      return {
        fate: fateOf(outcomes),
        affinitySeconds: table.sets.get(affinity ?? '')?.timeoutSeconds ?? 0,
        sourceRanges: rules.flatMap(({ when, action }) => {
          const drops = action.kind === 'verdict' && action.verdict.kind === 'drop'
          // Any other single address is that of an endpoint, which is masqueraded on its way to itself.
          return when.flatMap(rangesOf).filter(({ first, last }) => drops || first !== last)
        }),
        unknown: rules.flatMap((rule) => (rule.action.kind === 'unread' && 'text' in rule ? rule.text : []))[0],
      }
    },
  }
}

type NftCondition = NonNullable<ReturnType<TraceableTable['chains']['get']>>['rules'][number]['when'][number]

function rangesOf(condition: NftCondition): readonly AddressRange[] {
  if (condition.kind === 'not') return rangesOf(condition.condition)
  if (condition.kind === 'source-not-among') return condition.cidrs
  if (condition.kind === 'in-ranges') return condition.field === 'saddr' ? condition.ranges : []
  return condition.kind === 'address' && condition.field === 'saddr' ? [condition.cidr] : []
}
