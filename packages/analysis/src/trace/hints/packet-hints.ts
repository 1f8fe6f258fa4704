// `kubewire proxy explain` traces a packet through the kube-proxy rules of one node. If a packet to a Service reaches
// no endpoint, this file adds hints: the cause in the Kubernetes objects, and other nodes on which it would reach one.

import { buildRuleset, explainPacket, type Packet, simulatePacket } from '@kubewire/iptables-gen'
import { type ClusterSnapshot, type Explanation, sortedObjects } from '@kubewire/kube-model'
import { isNodePeer, peerAt } from '../../engine/clients/peers.ts'
import { createExplainContext, type ExplainContext } from '../../engine/explain-context.ts'
import { runPlan } from '../../engine/hops.ts'
import { nextStep, type ServiceCall } from '../../engine/plan.ts'
import { externalAddresses, findPortByNumber, servicesWithAddress } from '../../engine/service/service-addresses.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../../engine/service/service-endpoints.ts'
import type { Input } from '../../input/input.ts'
import { localAddresses, type ProxySettings, proxyOptionsOf, selectedNodeOf } from '../../input/proxy-input.ts'
import { explainFirstFailure } from './failure-step.ts'

// Only a few other nodes are tried, because each needs its own ruleset.
const maxOtherNodes = 3

/** Returns the steps to append to the packet's explanation. Empty if the packet is not addressed to a Service. */
export function packetHints(input: Input, settings: ProxySettings, packet: Packet): readonly Explanation[] {
  const context = createExplainContext(input, { proxy: settings })
  const node = selectedNodeOf(input.snapshot, settings)?.metadata?.name ?? settings.node ?? ''
  const call = findServiceCall(context, packet)
  if (call === undefined) return []
  const port = findPortByNumber(call.service, call.port, call.protocol)
  const endpoints =
    port === undefined ? [] : findServiceEndpoints(context, knownOrInferredSlices(context, call.service), port)
  // `runPlan` checks the connection against the objects, in stages, beginning at the Service. `explainFirstFailure`
  // reports the first problem at one of the given stages.
  const hops = runPlan(context, [nextStep('service', { ...call, node })])
  const causeSteps =
    endpoints.length === 0 ? explainFirstFailure(hops, 'service', 'backend') : explainFirstFailure(hops, 'service')
  const endpointNodes = new Set(endpoints.flatMap(({ nodeName }) => nodeName ?? []))
  const otherNodes = [...endpointNodes].filter((name) => name !== node).sort()
  const otherNodeSteps = otherNodes
    .slice(0, maxOtherNodes)
    .flatMap((other) => hintIfReachableOnNode(input.snapshot, { ...settings, node: other }, packet))
  return [...causeSteps, ...otherNodeSteps]
}

/**
 * Finds the Service to which the packet is sent. Services can share an external address, so the order of preference
 * is a Service with this address and port, then one with this node port, then one with this address alone.
 */
function findServiceCall(
  context: ExplainContext,
  { source, destination: ip, destinationPort: port = 0, ...packet }: Packet,
): ServiceCall | undefined {
  const protocol = packet.protocol.toUpperCase()
  const call = { from: peerAt(context, source), protocol, ip }
  const withAddress = servicesWithAddress(context, ip.text)
  const withAddressAndPort = withAddress.find((one) => findPortByNumber(one, port, protocol))
  if (withAddressAndPort === undefined && isNodePeer(context, { kind: 'address', ip }))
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
function hintIfReachableOnNode(snapshot: ClusterSnapshot, settings: ProxySettings, packet: Packet): Explanation[] {
  const { ruleset } = buildRuleset(snapshot, proxyOptionsOf(snapshot, settings, packet.destination.family))
  const trace = simulatePacket(ruleset, packet, { localAddresses: localAddresses(selectedNodeOf(snapshot, settings)) })
  // A trace has one outcome for each random choice. kube-proxy sends a packet to an endpoint by DNAT.
  if (!trace.outcomes.every(({ verdict, packet: { isDnat } }) => verdict === 'accept' && isDnat)) return []
  return [{ where: `on node ${settings.node}`, what: explainPacket(trace).what }]
}
