// The hint of `proxy explain` for a packet that kube-proxy's rules accept but a NetworkPolicy may deny.

import type { Outcome, Packet } from '@kubewire/iptables-gen'
import type { Explanation } from '@kubewire/kube-model'
import { createExplainContext, peerAt, servicesAt } from '../../engine/explain-context.ts'
import { combineShares, decidingHop } from '../../engine/hop.ts'
import { follow } from '../../engine/hops.ts'
import { toEndpoint } from '../../engine/plan.ts'
import type { Input } from '../../input/input.ts'

/**
 * Returns a step for the printed trace if a policy denies the packet or might, and an empty list otherwise.
 *
 * @param sent - The packet as the client sent it.
 * @param arrived - The packet after NAT, for each outcome that the rules accept.
 */
export function policyHints(input: Input, sent: Packet, arrived: readonly Outcome['packet'][]): readonly Explanation[] {
  // Nothing can deny the packet if the input has no policies. `partial` is set if RBAC hid some objects, which may be
  // policies.
  if (input.partial === undefined && !input.objects.some(({ kind }) => kind?.endsWith('Policy'))) return []
  const context = createExplainContext(input, {})
  const [service] = servicesAt(context, sent.destination.text)
  const paths = arrived.map(({ destination: ip, destinationPort = 0, protocol, isDnat }) => {
    const owner = peerAt(context, ip)
    // An unknown address after DNAT is probably a Pod that is not in the input (`unseen`).
    const to =
      owner.kind === 'address' && isDnat ? ({ kind: 'unseen', name: `the endpoint ${ip.text}`, ip } as const) : owner
    const flow = { from: peerAt(context, sent.source), to, port: destinationPort, protocol: protocol.toUpperCase() }
    const call = service && { ...flow, service, port: sent.destinationPort ?? 0, via: 'clusterIP' as const }
    return follow(context, toEndpoint(flow, call)).filter(({ stage }) => stage === 'egress' || stage === 'ingress')
  })
  const hop = decidingHop(combineShares(paths, 'endpoints'))
  return hop === undefined
    ? []
    : [{ where: hop.verdict === 'unknown' ? 'not evaluated' : 'denied', what: hop.what, origin: hop.objects }]
}
