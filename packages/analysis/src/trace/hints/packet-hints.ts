// `kubewire proxy explain` traces a packet through the kube-proxy rules of one node. If a packet to a Service reaches
// no endpoint, this file adds hints: the cause in the Kubernetes objects, and other nodes on which it would reach one.

import { buildRuleset, explainPacket, type Packet, simulatePacket } from '@kubewire/iptables-gen'
import { type ClusterSnapshot, type Explanation, sortedObjects } from '@kubewire/kube-model'
import {
  createExplainContext,
  type ExplainContext,
  externalAddresses,
  isNode,
  peerAt,
  portOf,
  servicesAt,
} from '../../engine/explain-context.ts'
import { follow } from '../../engine/hops.ts'
import { next, type ServiceCall } from '../../engine/plan.ts'
import { endpointsOf, slicesFor } from '../../engine/service-endpoints.ts'
import type { Input } from '../../input/input.ts'
import { localAddresses, nodeOf, type ProxySettings, proxyOptionsOf } from '../../input/proxy-input.ts'
import { failureStep } from './failure-step.ts'

// Only a few other nodes are tried, because each needs its own ruleset.
const maxNodes = 3

/** Returns the steps to append to the packet's explanation. Empty if the packet is not addressed to a Service. */
export function packetHints(input: Input, settings: ProxySettings, packet: Packet): readonly Explanation[] {
  const context = createExplainContext(input, { proxy: settings })
  const node = nodeOf(input.snapshot, settings)?.metadata?.name ?? settings.node ?? ''
  const call = serviceCallOf(context, packet)
  if (call === undefined) return []
  const port = portOf(call.service, call.port, call.protocol)
  const backends = port === undefined ? [] : endpointsOf(context, slicesFor(context, call.service), port)
  // The other nodes that have an endpoint.
  const otherNodes = [...new Set(backends.flatMap(({ nodeName }) => nodeName ?? []))].filter((name) => name !== node)
  return [
    // `follow` checks the connection against the objects, in stages, beginning at the Service. `failureStep` reports
    // the first problem at the stage `service`, or also at the stage `backend` if the Service has no endpoints.
    ...failureStep(
      follow(context, [next('service', { ...call, node })]),
      'service',
      ...(backends.length === 0 ? ['backend' as const] : []),
    ),
    ...otherNodes
      .sort()
      .slice(0, maxNodes)
      .flatMap((other) => outcomeOnNode(input.snapshot, { ...settings, node: other }, packet)),
  ]
}

/**
 * Finds the Service whose address or node port the packet is sent to. Services can share an external address, so one
 * with the matching port is preferred.
 */
function serviceCallOf(
  context: ExplainContext,
  { source, destination: ip, destinationPort: port = 0, ...packet }: Packet,
): ServiceCall | undefined {
  const protocol = packet.protocol.toUpperCase()
  const call = { from: peerAt(context, source), protocol, ip }
  const addressed = servicesAt(context, ip.text)
  // The order of preference is a Service with this address and port, then a node port, then this address alone.
  const owner = addressed.find((one) => portOf(one, port, protocol))
  if (owner === undefined && isNode(context, { kind: 'address', ip }))
    for (const service of sortedObjects(context.snapshot.services)) {
      const servicePort = service.spec?.ports?.find(
        (one) => one.nodePort === port && (one.protocol ?? 'TCP') === protocol,
      )
      if (servicePort !== undefined) return { ...call, service, port: servicePort.port, via: 'nodePort' }
    }
  const service = owner ?? addressed[0]
  if (service === undefined || service.spec?.type === 'ExternalName') return undefined
  return { ...call, service, port, via: externalAddresses(service).includes(ip.text) ? 'loadBalancer' : 'clusterIP' }
}

/**
 * Returns an explanation step if the packet would always reach an endpoint when the rules of `settings.node` handle it,
 * and none otherwise.
 */
function outcomeOnNode(snapshot: ClusterSnapshot, settings: ProxySettings, packet: Packet): Explanation[] {
  const { ruleset } = buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, packet.destination.family))
  const trace = simulatePacket(ruleset, packet, { localAddresses: localAddresses(nodeOf(snapshot, settings)) })
  // A trace has one outcome for each random choice. kube-proxy sends a packet to an endpoint by DNAT.
  if (!trace.outcomes.every(({ verdict, packet: { isDnat } }) => verdict === 'accept' && isDnat)) return []
  return [{ where: `on node ${settings.node}`, what: explainPacket(trace).what }]
}
