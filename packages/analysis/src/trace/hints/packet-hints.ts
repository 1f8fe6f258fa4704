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
  const endpoints = port === undefined ? [] : endpointsOf(context, slicesFor(context, call.service), port)
  // `follow` checks the connection against the objects, in stages, beginning at the Service. `failureStep` reports the
  // first problem at one of the given stages.
  const hops = follow(context, [next('service', { ...call, node })])
  const causeSteps = endpoints.length === 0 ? failureStep(hops, 'service', 'backend') : failureStep(hops, 'service')
  const endpointNodes = new Set(endpoints.flatMap(({ nodeName }) => nodeName ?? []))
  const otherNodes = [...endpointNodes].filter((name) => name !== node).sort()
  const otherNodeSteps = otherNodes
    .slice(0, maxNodes)
    .flatMap((other) => outcomeOnNode(input.snapshot, { ...settings, node: other }, packet))
  return [...causeSteps, ...otherNodeSteps]
}

/**
 * Finds the Service to which the packet is sent. Services can share an external address, so the order of preference
 * is a Service with this address and port, then one with this node port, then one with this address alone.
 */
function serviceCallOf(
  context: ExplainContext,
  { source, destination: ip, destinationPort: port = 0, ...packet }: Packet,
): ServiceCall | undefined {
  const protocol = packet.protocol.toUpperCase()
  const call = { from: peerAt(context, source), protocol, ip }
  const withAddress = servicesAt(context, ip.text)
  const withAddressAndPort = withAddress.find((one) => portOf(one, port, protocol))
  if (withAddressAndPort === undefined && isNode(context, { kind: 'address', ip }))
    for (const service of sortedObjects(context.snapshot.services)) {
      const servicePort = service.spec?.ports?.find(
        (one) => one.nodePort === port && (one.protocol ?? 'TCP') === protocol,
      )
      if (servicePort !== undefined) return { ...call, service, port: servicePort.port, via: 'nodePort' }
    }
  const service = withAddressAndPort ?? withAddress[0]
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
