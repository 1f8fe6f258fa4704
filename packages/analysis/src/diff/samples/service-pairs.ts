// Chooses the connections from workloads (clients) to Service ports (callees) that a change of NetworkPolicies or
// labels may affect. Only workloads and ports that exist on both sides of the diff are paired. Called by
// access/connections.ts. A `Workloads` value has the clients, callees and policies of one side: the old or the new
// input.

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
 * @param pairBudget - limits the number of pairs, which grows quadratically. Beyond it, each changed end gets only some
 * partners, preferably from its own namespace.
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
  const differs = (propertyOf: (side: Workloads) => unknown): boolean =>
    !deepEqual(propertyOf(before), propertyOf(after))
  const changedClients = clientNames.filter((clientName) =>
    differs((side) => policyProfile(side, clientIn(side, clientName), 'egress')),
  )
  const changedCallees = calleeKeys.filter((calleeKey) =>
    differs((side) =>
      side.callees.get(calleeKey)?.endpoints.map(({ peer, port }) => [port, policyProfile(side, peer, 'ingress')]),
    ),
  )
  const limit = Math.max(minPartners, Math.floor(pairBudget / (changedClients.length + changedCallees.length)))
  const namespaceOf = (peer: Peer | undefined): string => (peer?.kind === 'pod' ? peer.pod.namespace : '')
  const clientNamespace = (clientName: string): string => namespaceOf(clientIn(after, clientName))
  const calleeNamespace = (calleeKey: string): string => namespaceOf(after.callees.get(calleeKey)?.endpoints[0]?.peer)
  const [clientsByNamespace, calleesByNamespace] = [
    groupBy(clientNames, clientNamespace),
    groupBy(calleeKeys, calleeNamespace),
  ]
  const samplePartners = (all: readonly string[], sameNamespace: readonly string[] = []): readonly string[] => {
    if (all.length <= limit) return all
    const candidates = new Set([...sameNamespace.slice(0, limit), ...all.slice(0, limit)])
    return [...candidates].slice(0, limit)
  }
  const pairs = [
    ...changedCallees.flatMap((calleeKey) =>
      [
        ...samplePartners(clientNames, clientsByNamespace.get(calleeNamespace(calleeKey))),
        // One client that is not in the input. `isExposed` means a NodePort or LoadBalancer Service.
        after.callees.get(calleeKey)?.isExposed ? outsideClient : otherNamespacesClient,
      ].map((clientName): ServiceClientPair => [calleeKey, clientName]),
    ),
    ...changedClients.flatMap((clientName) =>
      // Every changed client is also paired with `commonCallees`: the cluster DNS and the internet.
      [...samplePartners(calleeKeys, calleesByNamespace.get(clientNamespace(clientName))), ...commonCallees.keys()].map(
        (calleeKey): ServiceClientPair => [calleeKey, clientName],
      ),
    ),
  ]
  const isSampled =
    (changedCallees.length > 0 && clientNames.length > limit) ||
    (changedClients.length > 0 && calleeKeys.length > limit)
  return {
    pairs: [...new Map(pairs.map((pair) => [pair.join(' '), pair])).values()],
    limit: isSampled ? limit : undefined,
  }
}

/** Returns a Pod's labels, ports and selecting NetworkPolicies, for comparison between the two sides. */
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
