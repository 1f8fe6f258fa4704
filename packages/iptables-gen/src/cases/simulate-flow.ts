// Simulates a "flow" of a kube-proxy test scenario, which is a new connection, by sending its first packet through
// generated iptables or nftables rules. The scenario's `config` describes the node.

import { type Ip, joinHostPort, parseIp, printExplanation } from '@kubewire/kube-model'
import { explainPacket } from '../explain.ts'
import { type NftOutcome, simulateNftPacket } from '../nftables/simulate.ts'
import type { NftTable } from '../nftables/table.ts'
import type { Packet } from '../packet.ts'
import type { BuiltRuleset } from '../proxy/build-ruleset.ts'
import { simulatePacket } from '../simulate/run.ts'
import type { FlowResult } from './case-driver.ts'
import { machineOf } from './case-options.ts'
import type { CaseConfig, CaseFlow } from './proxy-case.ts'

/** Simulates the flow in nftables mode. If several paths are possible, the verdict is that of the first. */
export function simulateNftFlow(config: CaseConfig, table: NftTable, flow: CaseFlow): FlowResult {
  const outcomes = simulateNftPacket(table, packetOf(flow), machineOf(config))
  const trace = outcomes.map(({ verdict, chains }) => `${chains.join(' > ')}: ${verdict}`).join('\n')
  return { verdict: outcomes[0]?.verdict ?? 'accept', targets: dnatTargets(outcomes), trace }
}

/** Simulates the flow in iptables mode. Throws if the possible paths have different verdicts. */
export function simulateIptablesFlow(config: CaseConfig, { ruleset }: BuiltRuleset, flow: CaseFlow): FlowResult {
  const trace = simulatePacket(ruleset, packetOf(flow), machineOf(config))
  // There is one outcome for each path through the rules, such as each endpoint that a random match can pick.
  const verdicts = new Set(trace.outcomes.map((outcome) => outcome.verdict))
  const [verdict = 'accept'] = verdicts
  const text = printExplanation(explainPacket(trace))
  if (verdicts.size > 1) throw new Error(`the verdict depends on chance:\n${text}`)
  return { verdict, targets: dnatTargets(trace.outcomes), trace: text }
}

/**
 * Returns the DNAT destinations of the accepted packets. The key is `ip:port`, and the value says whether the packet is
 * also masqueraded.
 */
function dnatTargets(outcomes: readonly Pick<NftOutcome, 'packet' | 'verdict'>[]): FlowResult['targets'] {
  const targets = new Map<string, boolean>()
  for (const { packet, verdict } of outcomes)
    if (verdict === 'accept' && packet.isDnat)
      targets.set(joinHostPort(packet.destination.text, packet.destinationPort ?? 0), packet.isSnat)
  return targets
}

function packetOf({ from, to }: CaseFlow): Packet {
  return {
    entry: from.kind === 'node' ? 'local' : 'arriving',
    protocol: to.protocol.toLowerCase(),
    source: parseIp(from.ip) as Ip,
    destination: parseIp(to.ip) as Ip,
    // Scenarios specify no source port, so use an arbitrary one from the ephemeral range.
    sourcePort: 40_000,
    destinationPort: to.port,
    inInterface: from.iface ?? (from.kind === 'pod' ? 'cni0' : 'eth0'),
    outInterface: 'eth0',
  }
}
