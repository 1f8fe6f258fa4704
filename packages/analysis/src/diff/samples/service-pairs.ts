// Chooses the connections from workloads (clients) to Service ports (callees) that a change of NetworkPolicies or
// labels may affect. A `Workloads` value has the clients, callees and policies of one side of the diff: the old or the
// new input. Clients and callees from the input are paired only if they exist on both sides. A "partner" of a changed
// client is a callee that it is paired with, and vice versa.

import { deepEqual, groupBy } from '@kubewire/kube-model'
import { commonCallees } from '../../engine/connections.ts'
import { peerOf } from '../../engine/explain-context.ts'
import type { Direction, Peer } from '../../policy/network-policy.ts'
import type { Workloads } from './workloads.ts'

/** The key of a Service port in `Workloads.callees`, and the name of a client. */
export type ServiceClientPair = readonly [calleeKey: string, clientName: string]

const outsideClient = 'clients outside the cluster'
/** The name of the client that represents the Pods that are not in the input. */
export const otherNamespacesClient = 'Pods of other namespaces'
const minPartners = 10

/**
 * Returns the pairs in which at least one end has changed. If the pairs had to be sampled, `limit` is the number of
 * partners taken for each changed end.
 *
 * @param pairBudget - the approximate limit on the number of pairs, which otherwise grows quadratically. Each changed
 * end may take an equal share of it, or `minPartners` if that is more. Partners from its own namespace are preferred.
 */
export function servicePairs(
  before: Workloads,
  after: Workloads,
  pairBudget: number,
): { readonly pairs: readonly ServiceClientPair[]; readonly limit: number | undefined } {
  if (before.context.policies.all.length + after.context.policies.all.length === 0)
    return { pairs: [], limit: undefined }
  const clientNames = [...after.clients.keys()].filter((clientName) => before.clients.has(clientName))
  const calleeKeys = [...after.callees.keys()].filter((calleeKey) => before.callees.has(calleeKey))
  const changedClients = clientNames.filter(
    (name) => !deepEqual(clientProfile(before, name), clientProfile(after, name)),
  )
  const changedCallees = calleeKeys.filter((key) => !deepEqual(calleeProfile(before, key), calleeProfile(after, key)))
  const limit = Math.max(minPartners, Math.floor(pairBudget / (changedClients.length + changedCallees.length)))
  const clientNamespace = (clientName: string): string => namespaceOf(clientIn(after, clientName))
  const calleeNamespace = (calleeKey: string): string => namespaceOf(after.callees.get(calleeKey)?.endpoints[0]?.peer)
  const clientsByNamespace = groupBy(clientNames, clientNamespace)
  const calleesByNamespace = groupBy(calleeKeys, calleeNamespace)

  const pairs = new Map<string, ServiceClientPair>()
  const add = (calleeKey: string, clientName: string): void => {
    pairs.set(`${calleeKey} ${clientName}`, [calleeKey, clientName])
  }
  for (const calleeKey of changedCallees) {
    const neighbours = clientsByNamespace.get(calleeNamespace(calleeKey)) ?? []
    for (const clientName of samplePartners(clientNames, neighbours, limit)) add(calleeKey, clientName)
    // Also test one client that is not in the input: an external one for a NodePort or LoadBalancer Service
    // (`isExposed`), and otherwise a Pod of another namespace.
    add(calleeKey, after.callees.get(calleeKey)?.isExposed ? outsideClient : otherNamespacesClient)
  }
  for (const clientName of changedClients) {
    const neighbours = calleesByNamespace.get(clientNamespace(clientName)) ?? []
    for (const calleeKey of samplePartners(calleeKeys, neighbours, limit)) add(calleeKey, clientName)
    // Also test the client's connections to the cluster DNS and the internet.
    for (const calleeKey of commonCallees.keys()) add(calleeKey, clientName)
  }
  const isSampled =
    (changedCallees.length > 0 && clientNames.length > limit) ||
    (changedClients.length > 0 && calleeKeys.length > limit)
  return { pairs: [...pairs.values()], limit: isSampled ? limit : undefined }
}

/** Returns up to `limit` items of `all`. If some must be dropped, those in `preferred` are kept first. */
function samplePartners(all: readonly string[], preferred: readonly string[], limit: number): readonly string[] {
  if (all.length <= limit) return all
  const candidates = new Set([...preferred.slice(0, limit), ...all.slice(0, limit)])
  return [...candidates].slice(0, limit)
}

function namespaceOf(peer: Peer | undefined): string {
  return peer?.kind === 'pod' ? peer.pod.namespace : ''
}

function clientProfile(side: Workloads, clientName: string): unknown {
  return policyProfile(side, clientIn(side, clientName), 'egress')
}

function calleeProfile(side: Workloads, calleeKey: string): unknown {
  return side.callees.get(calleeKey)?.endpoints.map(({ peer, port }) => [port, policyProfile(side, peer, 'ingress')])
}

/**
 * Returns the properties of a Pod that affect NetworkPolicy decisions. An end of a connection counts as changed if they
 * differ between the two sides. Returns `undefined` for a peer that is not a Pod of the input.
 */
export function policyProfile({ context: { policies } }: Workloads, peer: Peer, direction: Direction): unknown {
  if (peer.kind !== 'pod') return undefined
  const { labels, namespace, spec } = peer.pod
  return [
    labels,
    spec.hostNetwork,
    spec.containers?.map(({ ports }) => ports),
    policies.environment.namespaceLabels(namespace),
    policies.isolating(peer.pod, direction).map((policy) => policy.spec),
  ]
}

/**
 * Resolves the client name of a pair on one side. A name that is not a workload means an address outside the cluster,
 * except for `otherNamespacesClient`.
 */
export function clientIn({ clients }: Workloads, clientName: string): Peer {
  const pod = clients.get(clientName)
  if (clientName === otherNamespacesClient) return { kind: 'unseen', name: clientName }
  return pod === undefined ? { kind: 'address' } : peerOf(pod)
}
