// Simulates packets through kube-proxy's rules for one Service port, so that `diffProxy` can compare their outcomes
// before and after a change. Each result is an effect: a packet (`question`), such as `tcp to 10.96.4.4:80 from a pod`,
// with its outcome (`answer`).

import { type PortView, type ProxyOptions, type Ruleset, simulatePacket } from '@kubewire/iptables-gen'
import {
  type ClusterSnapshot,
  cidrOf,
  familyBits,
  type Ip,
  type IpFamily,
  parseIp,
  printRef,
} from '@kubewire/kube-model'
import { localAddresses, nodeAddressCidrs, type ProxySettings, selectedNodeOf } from '../../input/proxy-input.ts'
import { summarizeOutcomes } from '../../layers/packet-summary.ts'
import type { ObservedEffect } from '../report/effect.ts'
import { externalClientIp, servicePortAddresses } from '../samples/front-ends.ts'

/** The node on which packets are simulated. */
export interface SimulatedNode {
  readonly ip: Ip | undefined
  /** Names the node in the report, as in `node port 30080 of NAME`. */
  readonly name: string
  readonly localAddresses: ReturnType<typeof localAddresses>
}

const assumedNodeIps: { readonly [family in IpFamily]: string } = { 4: '192.0.2.254', 6: '2001:db8::fe' }

/** Returns the node to simulate on. If the input has no node address in this IP family, one is assumed. */
export function chooseSimulatedNode(
  snapshot: ClusterSnapshot,
  settings: ProxySettings,
  nodeIp: Ip | undefined,
  family: IpFamily,
): SimulatedNode {
  const node = selectedNodeOf(snapshot, settings)
  const knownAddresses = localAddresses(node)
  if (nodeAddressCidrs(node).some((cidr) => cidr.family === family))
    return { ip: nodeIp, name: nodeIp?.text ?? '', localAddresses: knownAddresses }
  const ip = parseIp(assumedNodeIps[family])
  const assumedAddresses = ip === undefined ? [] : [cidrOf(ip, familyBits(family))]
  return {
    ip,
    name: node?.metadata?.name ?? 'a node without endpoints',
    localAddresses: [...knownAddresses, ...assumedAddresses],
  }
}

/** Simulates a packet from each kind of client to each address of one Service port (`view.facts`). */
export function packetEffects(
  ruleset: Ruleset,
  view: PortView,
  { family, detector }: ProxyOptions,
  node: SimulatedNode,
): readonly ObservedEffect[] {
  const { facts: servicePort } = view
  const protocol = servicePort.protocol.toLowerCase()
  // A packet from a Pod is simulated only if kube-proxy recognizes Pods by a CIDR, which then supplies the source.
  const clients = [
    ...(detector?.kind === 'cidr' ? [{ from: 'from a pod', source: detector.cidr.address }] : []),
    { from: 'from outside', source: externalClientIp(family) },
  ]
  const effects: ObservedEffect[] = []
  // `servicePortAddresses` returns the cluster, external and load balancer IPs, and the node port.
  for (const { ip, port, name } of servicePortAddresses(view, node)) {
    // Without local traffic detection, the rules of a cluster IP treat Pods and external clients alike.
    const isForAnyClient = detector === undefined && ip === servicePort.clusterIp
    for (const { from, source } of clients) {
      const packet = { entry: 'arriving', protocol, source, destination: ip, destinationPort: port } as const
      effects.push({
        subject: printRef(servicePort.service),
        question: `${protocol} to ${name} ${isForAnyClient ? 'from any client' : from}`,
        answer: summarizeOutcomes(simulatePacket(ruleset, packet, node).outcomes),
      })
    }
  }
  return effects
}
