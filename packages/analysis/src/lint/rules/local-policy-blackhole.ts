// Lint rule `local-policy-blackhole`: reports nodes that drop a Service's packets because its external or internal
// traffic policy is Local and they have no ready endpoint (KEP-1669, KEP-2086). It simulates a TCP packet against each
// node's rules, and skips Services without a TCP port.

import { buildRuleset, proxyOptions, simulatePacket } from '@kubewire/iptables-gen'
import {
  type ClusterSnapshot,
  cidrOf,
  type EndpointSlice,
  familyBits,
  type Ip,
  type Node,
  parseIp,
  type Service,
  snapshotOf,
  sortedObjects,
} from '@kubewire/kube-model'
import { externalAddresses } from '../../engine/service/service-addresses.ts'
import { endpointSlicesOf } from '../../input/slices-of.ts'
import { isLoopback } from '../../probe/parse-sockets.ts'
import { finding, type LintFinding, type LintRule } from '../lint-rule.ts'

export const localPolicyBlackhole: LintRule = {
  id: 'local-policy-blackhole',
  severity: 'warning',
  summary: 'a traffic policy of Local drops packets on nodes without an endpoint',
  docs:
    'With `externalTrafficPolicy: Local`, a node port works only on nodes with a ready endpoint, so the load ' +
    'balancer must probe `healthCheckNodePort`. With `internalTrafficPolicy: Local`, Pods reach only endpoints on ' +
    'their own node. Run the Pods on every node that receives traffic (DaemonSet, topology spread), or use ' +
    '`Cluster`.',
  example: `apiVersion: v1
kind: Node
metadata: {name: node-1}
status: {addresses: [{type: InternalIP, address: 192.0.2.11}]}
---
apiVersion: v1
kind: Node
metadata: {name: node-2}
status: {addresses: [{type: InternalIP, address: 192.0.2.12}]}
---
apiVersion: v1
kind: Pod
metadata: {name: tea, namespace: shop, labels: {app: tea}}
spec: {nodeName: node-1}
status: {podIP: 10.244.1.11}
---
apiVersion: v1
kind: Service
metadata: {name: tea, namespace: shop}
spec:
  type: NodePort
  externalTrafficPolicy: Local
  selector: {app: tea}
  ports: [{port: 80, nodePort: 30080}]
`,
  check: (snapshot) => sortedObjects(snapshot.services).flatMap((service) => checkService(snapshot, service)),
}

function checkService(snapshot: ClusterSnapshot, service: Service): LintFinding[] {
  const { externalTrafficPolicy, internalTrafficPolicy, ports = [], clusterIP = '' } = service.spec ?? {}
  if (externalTrafficPolicy !== 'Local' && internalTrafficPolicy !== 'Local') return []
  const slices = endpointSlicesOf(snapshot, service)
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? [])
  // Endpoints without a node name do not show which nodes have one. A Service without any endpoint is reported by
  // `service-without-endpoints`.
  if (endpoints.length === 0 || endpoints.some(({ nodeName }) => nodeName === undefined)) return []
  const serviceSnapshot = snapshotOf([service, ...slices])
  const nodes = sortedObjects(snapshot.nodes)
  // One TCP port is enough, because the traffic policy applies to all ports.
  const tcpPort = ports.find(({ protocol = 'TCP' }) => protocol === 'TCP')
  if (tcpPort === undefined) return []
  const { port, nodePort } = tcpPort
  const groups = groupAlikeNodes(nodes, service, slices)
  const nodesThat = (drops: (node: Node) => boolean): readonly Node[] => {
    const dropping = new Set(groups.filter(([first]) => first !== undefined && drops(first)).flat())
    return nodes.filter((node) => dropping.has(node))
  }
  const findings: LintFinding[] = []
  const report = (path: string, destination: string, droppingNodes: readonly Node[]): void => {
    const names = droppingNodes.map(({ metadata }) => metadata?.name).join(', ')
    if (names === '') return
    findings.push(finding(service, path, `${destination} is dropped on ${names}: no ready endpoint there`))
  }
  if (externalTrafficPolicy === 'Local' && nodePort !== undefined) {
    const dropping = nodesThat((node) =>
      nodeDropsPackets(serviceSnapshot, node, internalIpOf(node), nodePort, 'arriving'),
    )
    report('spec.externalTrafficPolicy', `node port ${nodePort}`, dropping)
  }
  if (internalTrafficPolicy === 'Local') {
    const dropping = nodesThat((node) => nodeDropsPackets(serviceSnapshot, node, parseIp(clusterIP), port, 'local'))
    report('spec.internalTrafficPolicy', 'its cluster IP', dropping)
  }
  return findings
}

/** Groups the nodes whose rules for the Service differ only in addresses, so that one of each group is simulated. */
function groupAlikeNodes(
  nodes: readonly Node[],
  service: Service,
  slices: readonly EndpointSlice[],
): readonly (readonly Node[])[] {
  const endpoints = slices.flatMap(({ addressType, ports, endpoints }) =>
    (endpoints ?? []).map(({ nodeName, addresses, conditions }) => {
      const ip = parseIp(addresses?.[0] ?? '')
      return { nodeName, address: ip?.text, state: [addressType, ports, ip?.family, conditions] }
    }),
  )
  const byNode = Map.groupBy(endpoints, ({ nodeName }) => nodeName)
  const byAddress = Map.groupBy(endpoints, ({ address }) => address)
  const serviceAddresses = new Set(externalAddresses(service))
  const groups = Map.groupBy(nodes, (node) => {
    const ip = internalIpOf(node)
    const isSpecial = ip !== undefined && (isLoopback(ip) || serviceAddresses.has(ip.text))
    // The proxy merges endpoints that share an address.
    const localStates = byNode
      .get(node.metadata?.name)
      ?.map(({ address, state }) => [state, byAddress.get(address)?.length !== 1 && address])
    return JSON.stringify([ip?.family, isSpecial && ip.text, localStates])
  })
  return [...groups.values()]
}

/**
 * Reports whether the node's rules drop every TCP packet to the destination. `entry` says whether the packet arrives
 * from outside or is sent by the node itself.
 */
function nodeDropsPackets(
  snapshot: ClusterSnapshot,
  node: Node,
  destination: Ip | undefined,
  port: number,
  entry: 'arriving' | 'local',
): boolean {
  const nodeIp = internalIpOf(node)
  // An arbitrary external client, from the address ranges reserved for documentation.
  const source = parseIp(destination?.family === 6 ? '2001:db8:ffff::fe' : '198.51.100.254')
  if (destination === undefined || source === undefined) return false
  const { family } = destination
  const options = proxyOptions({
    family,
    nodeName: node.metadata?.name ?? '',
    ...(nodeIp?.family === family ? { nodeIp } : {}),
  })
  const machine = { localAddresses: nodeIp === undefined ? [] : [cidrOf(nodeIp, familyBits(nodeIp.family))] }
  const packet = {
    entry,
    protocol: 'tcp',
    source: entry === 'local' ? (nodeIp ?? source) : source,
    destination,
    destinationPort: port,
  }
  const { outcomes } = simulatePacket(buildRuleset(snapshot, options).ruleset, packet, machine)
  return outcomes.every(({ verdict }) => verdict === 'drop')
}

function internalIpOf(node: Node): Ip | undefined {
  return parseIp(node.status?.addresses?.find(({ type }) => type === 'InternalIP')?.address ?? '')
}
