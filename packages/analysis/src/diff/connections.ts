// Connections inside the cluster that a change cuts or opens: by NetworkPolicy, or by what a Service leads to.

import { deepEqual, groupBy, keyOf, printRef, refOf, type Service } from '@kubewire/kube-model'
import { type Access, accessOf, type Callee, calleesOf, clientsOf, commonCallees } from '../engine/connections.ts'
import { peerOf, type Scene, sceneOf } from '../engine/scene.ts'
import type { Input } from '../input/input.ts'
import type { KnownPod } from '../input/pod-index.ts'
import { slicesOf, usableEndpoints } from '../input/slices-of.ts'
import type { Direction, Peer } from '../policy/network-policy.ts'
import type { EffectChange } from './effect.ts'

/** How connections differ. */
export interface ConnectionChanges {
  readonly cut: readonly EffectChange[]
  readonly opened: readonly EffectChange[]
  /** They were allowed, and may be no longer. */
  readonly doubtful: readonly EffectChange[]
  readonly lostIsolation: readonly EffectChange[]
  readonly notCompared: readonly string[]
}

interface Side {
  readonly scene: Scene
  readonly clients: ReadonlyMap<string, KnownPod>
  readonly callees: ReadonlyMap<string, Callee>
}

/** A callee's key and a client's name. */
type Pair = readonly [key: string, name: string]

const outside = 'clients outside the cluster'
const elsewhere = 'Pods of other namespaces'

const fewestPartners = 10

/**
 * Compares the connections between workloads and Service ports that exist on both sides.
 *
 * @param pairBudget - all pairs are quadratic; beyond this many, each changed workload is compared with its nearest few
 */
export function connectionChanges(before: Input, after: Input, pairBudget = 20_000): ConnectionChanges {
  const [old, now] = [sideOf(before), sideOf(after)]
  const names = [...now.clients.keys()].filter((name) => old.clients.has(name))
  const { pairs, limit } = pairsToCompare(names, old, now, pairBudget)
  const differing = pairs.flatMap(([key, name]) => {
    const [was, is] = [accessIn(old, key, name), accessIn(now, key, name)]
    const callee = now.callees.get(key)
    const isSelf = callee?.ends.every(({ peer }) => peer.kind === 'pod' && printRef(peer.pod.ref) === name)
    const isVague = name === elsewhere && [was, is].includes('not known')
    // Pods that are only assumed from a selector say nothing about those that another selector finds.
    const isReplaced = isAssumed(old.callees.get(key)) !== isAssumed(callee)
    return callee === undefined || isReplaced || isSelf || isVague || was === is ? [] : { callee, key, name, was, is }
  })
  const cut: EffectChange[] = [...lostBackends(before, after)]
  const opened: EffectChange[] = []
  const doubtful: EffectChange[] = []
  for (const [first, ...more] of groupBy(differing, ({ key, was, is }) => `${key} ${was} ${is}`).values()) {
    if (first === undefined) continue
    const { callee, was, is } = first
    const clients = [first, ...more].map(({ name }) => name)
    const shown = `${clients.slice(0, 5).join(', ')}${clients.length > 5 ? ` and ${clients.length - 5} more` : ''}`
    const section =
      was === 'allowed' && is === 'not known' ? doubtful : was === 'allowed' || is === 'denied' ? cut : opened
    section.push({ subject: callee.subject, question: `${callee.name} from ${shown}`, before: was, after: is })
  }
  return {
    cut,
    opened,
    doubtful,
    lostIsolation: lostIsolation(names, old, now),
    notCompared:
      limit === undefined
        ? []
        : [`connections beyond the ${limit} nearest workloads of each changed one; see the changed policies`],
  }
}

/** The pairs of which an end has changed. `limit` is set if only so many partners of each were taken. */
function pairsToCompare(
  names: readonly string[],
  old: Side,
  now: Side,
  pairBudget: number,
): { readonly pairs: readonly Pair[]; readonly limit: number | undefined } {
  if (old.scene.policies.all.length + now.scene.policies.all.length === 0) return { pairs: [], limit: undefined }
  const keys = [...now.callees.keys()].filter((key) => old.callees.has(key))
  const differs = (of: (side: Side) => unknown): boolean => !deepEqual(of(old), of(now))
  const changedClients = names.filter((name) => differs((side) => profileOf(side, clientIn(side, name), 'egress')))
  const changedKeys = keys.filter((key) =>
    differs((side) => side.callees.get(key)?.ends.map(({ peer, port }) => [port, profileOf(side, peer, 'ingress')])),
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
function profileOf({ scene: { policies } }: Side, peer: Peer, direction: Direction): unknown {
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

function isAssumed(callee: Callee | undefined): boolean {
  return callee?.ends.some(({ peer }) => peer.kind === 'pod' && peer.pod.ref.kind === 'Service') === true
}

function clientIn({ clients }: Side, name: string): Peer {
  const pod = clients.get(name)
  if (name === elsewhere) return { kind: 'unseen', name }
  return pod === undefined ? { kind: 'address' } : peerOf(pod)
}

function accessIn(side: Side, key: string, name: string): Access {
  const callee = side.callees.get(key)
  return callee === undefined ? 'denied' : accessOf(side.scene, clientIn(side, name), callee)
}

function sideOf(input: Input): Side {
  const scene = sceneOf(input, {})
  return { scene, clients: clientsOf(scene), callees: calleesOf(scene) }
}

function lostIsolation(names: readonly string[], old: Side, now: Side): readonly EffectChange[] {
  return names.flatMap((subject) =>
    (['ingress', 'egress'] as const).flatMap((direction) => {
      const [was = [], is = []] = [old, now].map(({ clients, scene }) => {
        const pod = clients.get(subject)
        return pod && scene.policies.isolating(pod, direction)
      })
      const before = `restricted by NetworkPolicy ${was.map(keyOf).join(', ')}`
      return was.length > 0 && is.length === 0
        ? [{ subject, question: direction, before, after: 'not restricted' }]
        : []
    }),
  )
}

/** Service ports that had endpoints, and are gone or have none. */
function lostBackends(before: Input, after: Input): readonly EffectChange[] {
  const served = ({ snapshot }: Input, service: Service | undefined): readonly string[] => {
    const slices =
      service === undefined ? [] : slicesOf(snapshot, service).filter((slice) => usableEndpoints([slice]).length > 0)
    const names = new Set(slices.flatMap(({ ports = [] }) => ports.map(({ name = '' }) => name)))
    return (service?.spec?.ports ?? [])
      .filter(({ name = '' }) => names.has(name))
      .map(({ port, protocol = 'TCP' }) => `${protocol} ${port}`)
  }
  return [...before.snapshot.services].flatMap((service) => {
    const twin = after.snapshot.services.get(service.metadata?.name ?? '', service.metadata?.namespace)
    const kept = served(after, twin)
    const lost =
      twin?.spec?.type === 'ExternalName' ? [] : served(before, service).filter((name) => !kept.includes(name))
    return lost.map((question) => ({
      subject: printRef(refOf(service, 'Service')),
      question,
      before: 'has ready endpoints',
      after: twin ? 'has no such port, or no endpoint in the input' : 'the Service is gone',
    }))
  })
}
