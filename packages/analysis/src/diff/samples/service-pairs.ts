// Chooses the connections from workloads (clients) to Service ports that a change of NetworkPolicies or labels may
// affect. A `WorkloadIndex` has the clients, Service ports and policies of one side of the diff: the old or the new
// input. Clients and Service ports from the input are paired only if they exist on both sides.

import { deepEqual, groupBy } from '@kubewire/kube-model'
import { peerOf } from '../../engine/clients/peers.ts'
import { dnsAndInternetCallees } from '../../engine/policy/connections.ts'
import type { Direction, FlowEnd } from '../../policy/network-policy.ts'
import type { WorkloadIndex } from './workloads.ts'

/** The key of a Service port in `WorkloadIndex.servicePortsByKey`, and the name of a client. */
export type ServiceClientPair = readonly [servicePortKey: string, clientName: string]

const outsideClient = 'clients outside the cluster'
/** The name of the client that represents the Pods that are not in the input. */
export const otherNamespacesClient = 'Pods of other namespaces'
const minPairsPerChangedEnd = 10

/**
 * Returns the pairs in which at least one end has changed. `maxPairsPerChangedEnd` is set only if some pairs had to be
 * omitted.
 *
 * @param pairBudget - the approximate limit on the number of pairs, which otherwise grows quadratically. Each changed
 * end may take an equal share of it, or `minPairsPerChangedEnd` if that is more. Pairs within its own namespace are
 * preferred.
 */
export function chooseServiceClientPairs(
  before: WorkloadIndex,
  after: WorkloadIndex,
  pairBudget: number,
): { readonly pairs: readonly ServiceClientPair[]; readonly maxPairsPerChangedEnd: number | undefined } {
  if (before.context.policies.all.length + after.context.policies.all.length === 0)
    return { pairs: [], maxPairsPerChangedEnd: undefined }
  const clientNames = [...after.podsByWorkload.keys()].filter((clientName) => before.podsByWorkload.has(clientName))
  const servicePortKeys = [...after.servicePortsByKey.keys()].filter((servicePortKey) =>
    before.servicePortsByKey.has(servicePortKey),
  )
  const changedClients = clientNames.filter(
    (name) => !deepEqual(clientPolicyState(before, name), clientPolicyState(after, name)),
  )
  const changedServicePorts = servicePortKeys.filter(
    (key) => !deepEqual(servicePortPolicyState(before, key), servicePortPolicyState(after, key)),
  )
  const maxPairsPerChangedEnd = Math.max(
    minPairsPerChangedEnd,
    Math.floor(pairBudget / (changedClients.length + changedServicePorts.length)),
  )
  const clientNamespace = (clientName: string): string => namespaceOf(resolveClientPeer(after, clientName))
  const servicePortNamespace = (servicePortKey: string): string =>
    namespaceOf(after.servicePortsByKey.get(servicePortKey)?.endpoints[0]?.peer)
  const clientsByNamespace = groupBy(clientNames, clientNamespace)
  const servicePortsByNamespace = groupBy(servicePortKeys, servicePortNamespace)

  const pairs = new Map<string, ServiceClientPair>()
  const add = (servicePortKey: string, clientName: string): void => {
    pairs.set(`${servicePortKey} ${clientName}`, [servicePortKey, clientName])
  }
  for (const servicePortKey of changedServicePorts) {
    const neighbours = clientsByNamespace.get(servicePortNamespace(servicePortKey)) ?? []
    for (const clientName of takePreferredFirst(clientNames, neighbours, maxPairsPerChangedEnd))
      add(servicePortKey, clientName)
    // Also test one client that is not in the input: an external one for a NodePort or LoadBalancer Service
    // (`isExposed`), and otherwise a Pod of another namespace.
    add(servicePortKey, after.servicePortsByKey.get(servicePortKey)?.isExposed ? outsideClient : otherNamespacesClient)
  }
  for (const clientName of changedClients) {
    const neighbours = servicePortsByNamespace.get(clientNamespace(clientName)) ?? []
    for (const servicePortKey of takePreferredFirst(servicePortKeys, neighbours, maxPairsPerChangedEnd))
      add(servicePortKey, clientName)
    // Also test the client's connections to the cluster DNS and the internet.
    for (const servicePortKey of dnsAndInternetCallees.keys()) add(servicePortKey, clientName)
  }
  const isSampled =
    (changedServicePorts.length > 0 && clientNames.length > maxPairsPerChangedEnd) ||
    (changedClients.length > 0 && servicePortKeys.length > maxPairsPerChangedEnd)
  return { pairs: [...pairs.values()], maxPairsPerChangedEnd: isSampled ? maxPairsPerChangedEnd : undefined }
}

/** Returns up to `limit` items of `all`. If some must be dropped, those in `preferred` are kept first. */
function takePreferredFirst(all: readonly string[], preferred: readonly string[], limit: number): readonly string[] {
  if (all.length <= limit) return all
  const candidates = new Set([...preferred.slice(0, limit), ...all.slice(0, limit)])
  return [...candidates].slice(0, limit)
}

function namespaceOf(peer: FlowEnd | undefined): string {
  return peer?.kind === 'pod' ? peer.pod.namespace : ''
}

function clientPolicyState(side: WorkloadIndex, clientName: string): unknown {
  return policyRelevantState(side, resolveClientPeer(side, clientName), 'egress')
}

function servicePortPolicyState(side: WorkloadIndex, servicePortKey: string): unknown {
  return side.servicePortsByKey
    .get(servicePortKey)
    ?.endpoints.map(({ peer, port }) => [port, policyRelevantState(side, peer, 'ingress')])
}

/**
 * Returns the properties of a Pod that affect NetworkPolicy decisions. An end of a connection counts as changed if they
 * differ between the two sides. Returns `undefined` for a peer that is not a Pod of the input.
 */
export function policyRelevantState(
  { context: { policies } }: WorkloadIndex,
  peer: FlowEnd,
  direction: Direction,
): unknown {
  if (peer.kind !== 'pod') return undefined
  const { labels, namespace, spec } = peer.pod
  return [
    labels,
    spec.hostNetwork,
    spec.containers?.map(({ ports }) => ports),
    policies.environment.namespaceLabels(namespace),
    policies.isolatingPoliciesOf(peer.pod, direction).map((policy) => policy.spec),
  ]
}

/**
 * Resolves the client name of a pair on one side. A name that is not a workload means an address outside the cluster,
 * except for `otherNamespacesClient`.
 */
export function resolveClientPeer({ podsByWorkload }: WorkloadIndex, clientName: string): FlowEnd {
  const pod = podsByWorkload.get(clientName)
  if (clientName === otherNamespacesClient) return { kind: 'unseen', name: clientName }
  return pod === undefined ? { kind: 'address' } : peerOf(pod)
}
