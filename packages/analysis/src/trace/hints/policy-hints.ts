// `proxy explain` traces a packet through kube-proxy's rules. This file adds a step to that trace if the rules accept
// the packet but a NetworkPolicy may deny it.

import type { Outcome, Packet } from '@kubewire/iptables-gen'
import type { Explanation } from '@kubewire/kube-model'
import { peerAt } from '../../engine/clients/peers.ts'
import { summarizeTrafficShares } from '../../engine/combine-paths.ts'
import { createExplainContext } from '../../engine/explain-context.ts'
import { decidingHop } from '../../engine/hop.ts'
import { runPlan } from '../../engine/hops.ts'
import { planEndpointArrival } from '../../engine/plan.ts'
import { servicesWithAddress } from '../../engine/service/service-addresses.ts'
import type { Input } from '../../input/input.ts'

/** A step about a NetworkPolicy. */
export interface PolicyStep extends Explanation {
  readonly where: 'denied' | 'not evaluated'
}

/**
 * Returns a step for the printed trace if a policy denies the packet or might, and an empty list otherwise.
 *
 * @param sentPacket - The packet as the client sent it.
 * @param packetsAfterNat - One packet for each outcome that the rules accept.
 */
export function networkPolicyHints(
  input: Input,
  sentPacket: Packet,
  packetsAfterNat: readonly Outcome['packet'][],
): readonly PolicyStep[] {
  // Nothing can deny the packet if the input has no policies. `partial` is set if RBAC hid some objects, which may be
  // policies.
  if (input.partial === undefined && !input.objects.some(({ kind }) => kind?.endsWith('Policy'))) return []
  const context = createExplainContext(input, {})
  const [service] = servicesWithAddress(context, sentPacket.destination.text)
  const paths = packetsAfterNat.map(({ destination: ip, destinationPort = 0, protocol, isDnat }) => {
    const owner = peerAt(context, ip)
    // An unknown address after DNAT is probably a Pod that is not in the input (`unseen`).
    const to =
      owner.kind === 'address' && isDnat ? ({ kind: 'unseen', name: `the endpoint ${ip.text}`, ip } as const) : owner
    const flow = {
      from: peerAt(context, sentPacket.source),
      to,
      port: destinationPort,
      protocol: protocol.toUpperCase(),
    }
    // The connection to the Service, if the client sent the packet to a Service's address.
    const call = service && { ...flow, service, port: sentPacket.destinationPort ?? 0, via: 'clusterIP' as const }
    // Simulate the connection to the endpoint, and keep only the hops that check egress and ingress policies.
    return runPlan(context, planEndpointArrival(flow, call)).filter(
      ({ stage }) => stage === 'egress' || stage === 'ingress',
    )
  })
  // Take the endpoint with the worst result, and the step that causes it. There is none if every policy check passes.
  const hop = decidingHop(summarizeTrafficShares(paths, 'endpoints'))
  return hop === undefined
    ? []
    : [{ where: hop.verdict === 'unknown' ? 'not evaluated' : 'denied', what: hop.what, origin: hop.objects }]
}
