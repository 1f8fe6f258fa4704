// Connections inside the cluster that a change cuts or opens: by NetworkPolicy, or by what a Service leads to.

import { deepEqual, groupBy, keyOf, printRef, refOf, type Service } from '@kubewire/kube-model'
import { isReadKind } from '../input/api-versions.ts'
import type { Input } from '../input/input.ts'
import { declaredPorts, type KnownPod, podIndex } from '../input/pod-index.ts'
import { slicesOf, usableEndpoints } from '../input/slices-of.ts'
import { allMatch, type Direction, type Match, type Peer, usualDnsPod } from '../policy/network-policy.ts'
import { type PolicyIndex, policyIndex } from '../policy/policy-index.ts'
import type { EffectChange } from './effect.ts'

/** How connections differ. */
export interface ConnectionChanges {
  readonly cut: readonly EffectChange[]
  readonly opened: readonly EffectChange[]
  readonly lostIsolation: readonly EffectChange[]
  readonly notCompared: readonly string[]
}

interface Side {
  readonly input: Input
  readonly policies: PolicyIndex
  /** One Pod for each workload. */
  readonly workloads: ReadonlyMap<string, KnownPod>
  /** By `Service namespace/name` and port. */
  readonly targets: ReadonlyMap<string, Target>
}

interface Target {
  readonly subject: string
  readonly name: string
  readonly peer: Peer
  readonly port: number
  readonly protocol: string
  readonly isExposed?: boolean
}

// All pairs are quadratic. Beyond this many, each changed workload is compared with its nearest few.
const pairBudget = 20_000
const fewestPartners = 10

/** Compares the connections between workloads and Service ports that exist on both sides. */
export function connectionChanges(before: Input, after: Input): ConnectionChanges {
  const [old, now] = [sideOf(before), sideOf(after)]
  const names = [...now.workloads.keys()].filter((name) => old.workloads.has(name))
  const targets = [...now.targets.keys()].filter((key) => old.targets.has(key))
  const profile = ({ policies }: Side, peer: Peer | undefined, direction: Direction): unknown =>
    peer?.kind === 'pod' && [
      peer.pod.labels,
      policies.facts.namespaceLabels(peer.pod.namespace),
      policies.isolating(peer.pod, direction).map(({ spec }) => spec),
    ]
  const hasPolicies = old.policies.all.length + now.policies.all.length > 0
  const clientOf = ({ workloads }: Side, name: string): Peer => {
    const pod = workloads.get(name)
    if (name === elsewhere) return { kind: 'unseen', name }
    return pod === undefined ? { kind: 'address' } : { kind: 'pod', pod, ip: pod.addresses[0] }
  }
  const changedClients = names.filter(
    (name) => hasPolicies && !deepEqual(...both((side) => profile(side, clientOf(side, name), 'egress'))),
  )
  const changedTargets = targets.filter(
    (key) =>
      hasPolicies &&
      !deepEqual(
        ...both((side) => [side.targets.get(key)?.port, profile(side, side.targets.get(key)?.peer, 'ingress')]),
      ),
  )
  function both<T>(of: (side: Side) => T): [T, T] {
    return [of(old), of(now)]
  }
  const limit = Math.max(fewestPartners, Math.floor(pairBudget / (changedClients.length + changedTargets.length || 1)))
  const namespaceOf = (peer: Peer | undefined): string => (peer?.kind === 'pod' ? peer.pod.namespace : '')
  const nearest = (
    all: readonly string[],
    byNamespace: ReadonlyMap<string, readonly string[]>,
    namespace: string,
  ): readonly string[] =>
    all.length <= limit
      ? all
      : [...new Set([...(byNamespace.get(namespace) ?? []).slice(0, limit), ...all.slice(0, limit)])].slice(0, limit)
  const clientsIn = groupBy(names, (name) => namespaceOf(clientOf(now, name)))
  const targetsIn = groupBy(targets, (key) => namespaceOf(now.targets.get(key)?.peer))
  const pairs = [
    ...changedTargets.flatMap((key) =>
      [
        ...nearest(names, clientsIn, namespaceOf(now.targets.get(key)?.peer)),
        now.targets.get(key)?.isExposed ? outside : elsewhere,
      ].map((name) => [key, name] as const),
    ),
    ...changedClients.flatMap((name) =>
      [...nearest(targets, targetsIn, namespaceOf(clientOf(now, name))), dns, internet].map(
        (key) => [key, name] as const,
      ),
    ),
  ]
  const differing = [...new Map(pairs.map((pair) => [pair.join(' '), pair])).values()].flatMap(([key, name]) => {
    const [was, is] = both((side) => allows(side, clientOf(side, name), side.targets.get(key)))
    const isSelf = name === nameOfPeer(now.targets.get(key)?.peer)
    const isVague = name === elsewhere && [was, is].some((match) => typeof match === 'string')
    return isSelf || isVague || wordOf(was) === wordOf(is)
      ? []
      : [{ key, name, before: wordOf(was), after: wordOf(is) }]
  })
  const changes = [...groupBy(differing, ({ key, before: was, after: is }) => `${key} ${was} ${is}`).values()].flatMap(
    (group) => {
      const [first] = group
      const target = now.targets.get(first?.key ?? '')
      const clients = group.map(({ name }) => name)
      const shown = `${clients.slice(0, 5).join(', ')}${clients.length > 5 ? ` and ${clients.length - 5} more` : ''}`
      return first && target
        ? [
            {
              subject: target.subject,
              question: `${target.name} from ${shown}`,
              before: first.before,
              after: first.after,
            },
          ]
        : []
    },
  )
  const isCut = ({ before: was, after: is }: EffectChange): boolean => was === 'allowed' || is === 'denied'
  const isSampled =
    (changedTargets.length > 0 && names.length > limit) || (changedClients.length > 0 && targets.length > limit)
  return {
    cut: [...lostBackends(before, after), ...changes.filter(isCut)],
    opened: changes.filter((change) => !isCut(change)),
    lostIsolation: lostIsolation(names, old, now),
    notCompared: isSampled
      ? [`connections beyond the ${limit} nearest workloads of each changed one; see the changed policies`]
      : [],
  }
}

const outside = 'clients outside the cluster'
const elsewhere = 'Pods of other namespaces'
const dns = 'dns'
const internet = 'internet'

const nameOfPeer = (peer: Peer | undefined): string => (peer?.kind === 'pod' ? printRef(peer.pod.ref) : '')
const wordOf = (match: Match): string => (typeof match === 'string' ? 'not known' : match ? 'allowed' : 'denied')

function allows({ policies }: Side, from: Peer, target: Target | undefined): Match {
  if (target === undefined) return false
  const flow = { from, to: target.peer, port: target.port, protocol: target.protocol }
  const directions =
    target.peer.kind === 'pod' && target.peer.pod === usualDnsPod
      ? (['egress'] as const)
      : (['egress', 'ingress'] as const)
  return allMatch(directions.map((direction) => policies.decide(flow, direction).isAllowed))
}

function sideOf(input: Input): Side {
  const pods = podIndex(input.objects)
  const targets = new Map<string, Target>([
    [
      dns,
      { subject: 'cluster DNS', name: 'UDP 53', peer: { kind: 'pod', pod: usualDnsPod }, port: 53, protocol: 'UDP' },
    ],
    [internet, { subject: 'the internet', name: 'TCP 443', peer: { kind: 'address' }, port: 443, protocol: 'TCP' }],
  ])
  for (const service of input.snapshot.services) {
    const { selector = {}, ports = [], type } = service.spec ?? {}
    const [pod] =
      Object.keys(selector).length === 0 ? [] : pods.select(service.metadata?.namespace, { matchLabels: selector })
    for (const { port, protocol = 'TCP', targetPort = port } of ports) {
      const number =
        typeof targetPort === 'number'
          ? targetPort
          : pod && declaredPorts(pod).find(({ name }) => name === targetPort)?.port
      if (pod === undefined || number === undefined) continue
      const [subject, name] = [printRef(refOf(service, 'Service')), `${protocol} ${port}`]
      targets.set(`${subject} ${name}`, {
        subject,
        name,
        peer: { kind: 'pod', pod, ip: pod.addresses[0] },
        port: number,
        protocol,
        isExposed: type === 'LoadBalancer' || type === 'NodePort',
      })
    }
  }
  const workloads = new Map(pods.all.filter(({ object }) => isReadKind(object)).map((pod) => [printRef(pod.ref), pod]))
  return { input, policies: policyIndex(input), workloads, targets }
}

function lostIsolation(names: readonly string[], old: Side, now: Side): readonly EffectChange[] {
  return names.flatMap((subject) =>
    (['ingress', 'egress'] as const).flatMap((direction) => {
      const [was = [], is = []] = [old, now].map(({ workloads, policies }) => {
        const pod = workloads.get(subject)
        return pod && policies.isolating(pod, direction)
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
