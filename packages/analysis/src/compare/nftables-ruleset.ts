// Adapts an nftables table for `kubewire proxy compare`, which lists its Service destinations and simulates packets in
// it.

import type { TraceableTable } from '@kubewire/iptables-gen'
import { simulateNftPacket } from '@kubewire/iptables-gen/internal'
import { distributionOf } from './packet-outcomes.ts'
import type { ComparedRuleset, SourceRange } from './proxy-sides.ts'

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
