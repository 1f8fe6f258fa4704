// The connections from workloads to Service ports that a change may affect. Both ends exist on both sides.

import { deepEqual, groupBy } from '@kubewire/kube-model'
import { commonCallees } from '../../engine/connections.ts'
import { peerOf } from '../../engine/scene.ts'
import type { Direction, Peer } from '../../policy/network-policy.ts'
import type { Workloads } from './workloads.ts'

/** A callee's key and a client's name. */
export type Pair = readonly [key: string, name: string]

const outside = 'clients outside the cluster'
/** The name of the client that stands for the Pods which the input does not have. */
export const elsewhere = 'Pods of other namespaces'
const fewestPartners = 10

/**
 * The pairs of which an end has changed. `limit` is set if only so many partners of each were taken.
 *
 * @param pairBudget - all pairs are quadratic; beyond this many, each changed workload is paired with its nearest few
 */
export function servicePairs(
  old: Workloads,
  now: Workloads,
  pairBudget: number,
): { readonly pairs: readonly Pair[]; readonly limit: number | undefined } {
  if (old.scene.policies.all.length + now.scene.policies.all.length === 0) return { pairs: [], limit: undefined }
  const names = [...now.clients.keys()].filter((name) => old.clients.has(name))
  const keys = [...now.callees.keys()].filter((key) => old.callees.has(key))
  const differs = (of: (side: Workloads) => unknown): boolean => !deepEqual(of(old), of(now))
  const changedClients = names.filter((name) => differs((side) => policyProfile(side, clientIn(side, name), 'egress')))
  const changedKeys = keys.filter((key) =>
    differs((side) =>
      side.callees.get(key)?.ends.map(({ peer, port }) => [port, policyProfile(side, peer, 'ingress')]),
    ),
  )
  const limit = Math.max(fewestPartners, Math.floor(pairBudget / (changedClients.length + changedKeys.length)))
  const namespaceOf = (peer: Peer | undefined): string => (peer?.kind === 'pod' ? peer.pod.namespace : '')
  const ofClient = (name: string): string => namespaceOf(clientIn(now, name))
  const ofCallee = (key: string): string => namespaceOf(now.callees.get(key)?.ends[0]?.peer)
  const [clientsIn, calleesIn] = [groupBy(names, ofClient), groupBy(keys, ofCallee)]
  const nearest = (all: readonly string[], near: readonly string[] = []): readonly string[] =>
    all.length <= limit ? all : [...new Set([...near.slice(0, limit), ...all.slice(0, limit)])].slice(0, limit)
  const pairs = [
    ...changedKeys.flatMap((key) =>
      [...nearest(names, clientsIn.get(ofCallee(key))), now.callees.get(key)?.isExposed ? outside : elsewhere].map(
        (name): Pair => [key, name],
      ),
    ),
    ...changedClients.flatMap((name) =>
      [...nearest(keys, calleesIn.get(ofClient(name))), ...commonCallees.keys()].map((key): Pair => [key, name]),
    ),
  ]
  const isSampled =
    (changedKeys.length > 0 && names.length > limit) || (changedClients.length > 0 && keys.length > limit)
  return {
    pairs: [...new Map(pairs.map((pair) => [pair.join(' '), pair])).values()],
    limit: isSampled ? limit : undefined,
  }
}

/** All that policies depend on at one end. */
export function policyProfile({ scene: { policies } }: Workloads, peer: Peer, direction: Direction): unknown {
  if (peer.kind !== 'pod') return undefined
  const { labels, namespace, spec } = peer.pod
  return [
    labels,
    spec.hostNetwork,
    spec.containers?.map(({ ports }) => ports),
    policies.facts.namespaceLabels(namespace),
    policies.isolating(peer.pod, direction).map((policy) => policy.spec),
  ]
}

/** The client of a pair, as one side has it. */
export function clientIn({ clients }: Workloads, name: string): Peer {
  const pod = clients.get(name)
  if (name === elsewhere) return { kind: 'unseen', name }
  return pod === undefined ? { kind: 'address' } : peerOf(pod)
}
