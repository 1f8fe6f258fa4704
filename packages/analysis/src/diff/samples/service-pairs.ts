// Chooses the connections from workloads (clients) to Service ports (callees) that a change of NetworkPolicies or
// labels may affect. Only workloads and ports that exist on both sides of the diff are paired. Called by
// access/connections.ts.

import { deepEqual, groupBy } from '@kubewire/kube-model'
import { commonCallees } from '../../engine/connections.ts'
import { peerOf } from '../../engine/explain-context.ts'
import type { Direction, Peer } from '../../policy/network-policy.ts'
import type { Workloads } from './workloads.ts'

/** The key of a Service port in `Workloads.callees`, and the name of a client. */
export type ServiceClientPair = readonly [key: string, name: string]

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
  old: Workloads,
  now: Workloads,
  pairBudget: number,
): { readonly pairs: readonly ServiceClientPair[]; readonly limit: number | undefined } {
  if (old.context.policies.all.length + now.context.policies.all.length === 0) return { pairs: [], limit: undefined }
  const clientNames = [...now.clients.keys()].filter((name) => old.clients.has(name))
  const calleeKeys = [...now.callees.keys()].filter((key) => old.callees.has(key))
  const differs = (propertyOf: (side: Workloads) => unknown): boolean => !deepEqual(propertyOf(old), propertyOf(now))
  const changedClients = clientNames.filter((name) =>
    differs((side) => policyProfile(side, clientIn(side, name), 'egress')),
  )
  const changedKeys = calleeKeys.filter((key) =>
    differs((side) =>
      side.callees.get(key)?.ends.map(({ peer, port }) => [port, policyProfile(side, peer, 'ingress')]),
    ),
  )
  const limit = Math.max(minPartners, Math.floor(pairBudget / (changedClients.length + changedKeys.length)))
  const namespaceOf = (peer: Peer | undefined): string => (peer?.kind === 'pod' ? peer.pod.namespace : '')
  const clientNamespace = (name: string): string => namespaceOf(clientIn(now, name))
  const calleeNamespace = (key: string): string => namespaceOf(now.callees.get(key)?.ends[0]?.peer)
  const [clientsIn, calleesIn] = [groupBy(clientNames, clientNamespace), groupBy(calleeKeys, calleeNamespace)]
  const nearest = (all: readonly string[], near: readonly string[] = []): readonly string[] =>
    all.length <= limit ? all : [...new Set([...near.slice(0, limit), ...all.slice(0, limit)])].slice(0, limit)
  const pairs = [
    ...changedKeys.flatMap((key) =>
      [
        ...nearest(clientNames, clientsIn.get(calleeNamespace(key))),
        now.callees.get(key)?.isExposed ? outsideClient : otherNamespacesClient,
      ].map((name): ServiceClientPair => [key, name]),
    ),
    ...changedClients.flatMap((name) =>
      // Every changed client is also paired with `commonCallees`: the cluster DNS and the internet.
      [...nearest(calleeKeys, calleesIn.get(clientNamespace(name))), ...commonCallees.keys()].map(
        (key): ServiceClientPair => [key, name],
      ),
    ),
  ]
  const isSampled =
    (changedKeys.length > 0 && clientNames.length > limit) || (changedClients.length > 0 && calleeKeys.length > limit)
  return {
    pairs: [...new Map(pairs.map((pair) => [pair.join(' '), pair])).values()],
    limit: isSampled ? limit : undefined,
  }
}

/**
 * Returns everything about one end of a connection that affects policy evaluation, for comparison between the two
 * sides.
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
export function clientIn({ clients }: Workloads, name: string): Peer {
  const pod = clients.get(name)
  if (name === otherNamespacesClient) return { kind: 'unseen', name }
  return pod === undefined ? { kind: 'address' } : peerOf(pod)
}
