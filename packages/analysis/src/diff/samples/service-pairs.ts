// Chooses the connections from workloads (clients) to Service ports that a change of NetworkPolicies or labels may
// affect. A `WorkloadIndex` has the clients, Service ports and policies of one side of the diff: the old or the new
// input. Clients and Service ports from the input are paired only if they exist on both sides.

import { deepEqual } from '@kubewire/kube-model'
import { peerOf } from '../../engine/clients/peers.ts'
import { dnsAndInternetCallees } from '../../engine/policy/connections.ts'
import { declaredPorts } from '../../input/pod-ports.ts'
import type { Direction, FlowEnd } from '../../policy/network-policy.ts'
import { policyWordsOf, selectableLabels } from '../../policy/selectable-labels.ts'
import type { WorkloadIndex } from './workloads.ts'

/**
 * The keys of Service ports in `WorkloadIndex.servicePortsByKey`, and the names of clients. Policies treat the members
 * of each list alike on both sides, so the result for the first two holds for all.
 */
export type ServiceClientPair = readonly [servicePortKeys: Alike, clientNames: Alike]

type Alike = readonly string[]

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
  const sides = [before, after] as const
  const words = policyWordsOf(before.context.input)(after.context.input)
  const hasIpBlocks = words.has('ipBlock')
  const identityOf = (peer: FlowEnd): unknown => {
    if (peer.kind !== 'pod') return peer.ip?.text
    const { labels, namespace, spec, addresses, isAddressAssumed, ref } = peer.pod
    const known = addresses.map(({ text, family }) => (hasIpBlocks && !isAddressAssumed ? text : family))
    return [namespace, selectableLabels(labels, words), spec.hostNetwork, known, ref.kind === 'Service']
  }
  const clients = groupAlike(before.podsByWorkload, after.podsByWorkload, (name) =>
    sides.map((side) => identityOf(resolveClientPeer(side, name))),
  )
  const servicePorts = groupAlike(before.servicePortsByKey, after.servicePortsByKey, (key) =>
    sides.map((side) => {
      const { service, protocol, isExposed, endpoints = [] } = side.servicePortsByKey.get(key) ?? {}
      const ends = endpoints.map(({ peer, port }) => [port, identityOf(peer), namedPortsOf(peer)])
      return service ? [protocol, isExposed, ends] : key
    }),
  )
  const changedClients = clients.filter(([name = '']) =>
    hasPolicyStateChanged(sides, [resolveClientPeer(before, name), resolveClientPeer(after, name)], 'egress'),
  )
  const changedServicePorts = servicePorts.filter(([key = '']) => {
    const [oldState, newState] = sides.map((side) =>
      side.servicePortsByKey
        .get(key)
        ?.endpoints.map(({ peer, port }) => [port, policyRelevantState(side, peer, 'ingress', words)]),
    )
    return !deepEqual(oldState, newState)
  })
  const maxPairsPerChangedEnd = Math.max(
    minPairsPerChangedEnd,
    Math.floor(pairBudget / (changedClients.length + changedServicePorts.length)),
  )
  const clientNamespace = ([name = '']: Alike): string => namespaceOf(resolveClientPeer(after, name))
  const servicePortNamespace = ([key = '']: Alike): string =>
    namespaceOf(after.servicePortsByKey.get(key)?.endpoints[0]?.peer)
  const clientsByNamespace = Map.groupBy(clients, clientNamespace)
  const servicePortsByNamespace = Map.groupBy(servicePorts, servicePortNamespace)

  const pairs = new Map<string, ServiceClientPair>()
  const add = (keys: Alike, names: Alike): void => {
    pairs.set(`${keys[0]} ${names[0]}`, [keys, names])
  }
  for (const keys of changedServicePorts) {
    const neighbours = clientsByNamespace.get(servicePortNamespace(keys)) ?? []
    for (const names of takePreferredFirst(clients, neighbours, maxPairsPerChangedEnd)) add(keys, names)
    // Also test one client that is not in the input: an external one for a NodePort or LoadBalancer Service
    // (`isExposed`), and otherwise a Pod of another namespace.
    add(keys, [after.servicePortsByKey.get(keys[0] ?? '')?.isExposed ? outsideClient : otherNamespacesClient])
  }
  for (const names of changedClients) {
    const neighbours = servicePortsByNamespace.get(clientNamespace(names)) ?? []
    for (const keys of takePreferredFirst(servicePorts, neighbours, maxPairsPerChangedEnd)) add(keys, names)
    // Also test the client's connections to the cluster DNS and the internet.
    for (const key of dnsAndInternetCallees.keys()) add([key], names)
  }
  const isSampled =
    (changedServicePorts.length > 0 && clients.length > maxPairsPerChangedEnd) ||
    (changedClients.length > 0 && servicePorts.length > maxPairsPerChangedEnd)
  return { pairs: [...pairs.values()], maxPairsPerChangedEnd: isSampled ? maxPairsPerChangedEnd : undefined }
}

/** Groups the keys that both sides have by their identity. */
function groupAlike(
  before: ReadonlyMap<string, unknown>,
  after: ReadonlyMap<string, unknown>,
  identityOf: (key: string) => unknown,
): readonly Alike[] {
  const keys = [...after.keys()].filter((key) => before.has(key))
  return [...Map.groupBy(keys, (key) => JSON.stringify(identityOf(key))).values()]
}

function namedPortsOf(peer: FlowEnd): unknown {
  return peer.kind === 'pod' && declaredPorts(peer.pod).filter(({ name }) => name)
}

/** Returns up to `limit` items of `all`. If some must be dropped, those in `preferred` are kept first. */
function takePreferredFirst(all: readonly Alike[], preferred: readonly Alike[], limit: number): readonly Alike[] {
  if (all.length <= limit) return all
  const candidates = new Set([...preferred.slice(0, limit), ...all.slice(0, limit)])
  return [...candidates].slice(0, limit)
}

function namespaceOf(peer: FlowEnd | undefined): string {
  return peer?.kind === 'pod' ? peer.pod.namespace : ''
}

/** Reports whether one end of a connection differs between the sides in a way that can affect NetworkPolicy. */
export function hasPolicyStateChanged(
  [before, after]: readonly [WorkloadIndex, WorkloadIndex],
  [oldPeer, newPeer]: readonly [FlowEnd, FlowEnd],
  direction: Direction,
): boolean {
  const words = policyWordsOf(before.context.input)(after.context.input)
  return !deepEqual(
    policyRelevantState(before, oldPeer, direction, words),
    policyRelevantState(after, newPeer, direction, words),
  )
}

/** Returns the properties of a Pod that affect NetworkPolicy decisions, or `undefined` for any other peer. */
function policyRelevantState(
  { context: { policies } }: WorkloadIndex,
  peer: FlowEnd,
  direction: Direction,
  words: ReadonlySet<string>,
): unknown {
  if (peer.kind !== 'pod') return undefined
  const { labels, namespace, spec } = peer.pod
  return [
    namespace,
    selectableLabels(labels, words),
    spec.hostNetwork,
    spec.containers?.map(({ ports }) => ports),
    selectableLabels(policies.environment.namespaceLabels(namespace), words),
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
