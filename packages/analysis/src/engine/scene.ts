// What every hop may look at.

import {
  type ClusterSnapshot,
  contains,
  type Ip,
  type ObjectRef,
  printRef,
  type Service,
  type ServicePort,
  sortedObjects,
} from '@kubewire/kube-model'
import type { Corefile } from '../input/cluster-dns.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { howToKnow, knows } from '../input/knows.ts'
import { type KnownPod, type PodIndex, podIndex } from '../input/pod-index.ts'
import type { ProxySettings } from '../input/proxy-input.ts'
import { withAssumedSecrets } from '../input/referenced-secrets.ts'
import { type Peer, privateNetworks } from '../policy/network-policy.ts'
import { type PolicyIndex, policyIndex } from '../policy/policy-index.ts'
import { type Arrival, fails, type Hop, type Trouble, unknown } from './hop.ts'

/** Options of `explain`. */
export interface ExplainOptions {
  /** The files are the whole cluster, so what they lack does not exist. Otherwise its absence gives `unknown`. */
  readonly isComplete?: boolean
  /** The flags of an ingress-nginx or ingress-ts controller; default: those of its workload in the input. */
  readonly ingress?: IngressOptions
  /** The configuration of kube-proxy. */
  readonly proxy?: ProxySettings
  /** Default: ConfigMap `kube-system/coredns` of the input, else kubeadm's. */
  readonly corefile?: Corefile | undefined
}

/** An input with its indexes, for one question. */
export interface Scene {
  readonly input: Input
  readonly snapshot: ClusterSnapshot
  readonly options: ExplainOptions
  readonly pods: PodIndex
  readonly policies: PolicyIndex
  readonly notes: Set<string>
  /** By note; see `assume`. */
  readonly unobserved: Map<string, Pick<Hop, 'stage' | 'objects'>>
  /** A client outside also reaches internal Ingresses and Gateways. */
  readonly isOnPrivateNetwork?: boolean
  /** Filled in as connections arrive. */
  readonly arrivals: Arrival[]
  knows(kind: string, namespace?: string): boolean
}

/** Builds the indexes. */
export function sceneOf(
  given: Input,
  options: ExplainOptions,
  question: { readonly credentials?: unknown } = {},
): Scene {
  const isComplete = options.isComplete === true
  const input = question.credentials && !given.isCluster && !isComplete ? withAssumedSecrets(given) : given
  return {
    input,
    snapshot: input.snapshot,
    options,
    pods: podIndex(input.objects),
    policies: policyIndex(input, isComplete),
    notes: new Set(),
    unobserved: new Map(),
    arrivals: [],
    knows: (kind, namespace) => knows(input, isComplete, kind, namespace),
  }
}

/** Adds a note that observing this stage would settle. */
export function assume(scene: Scene, stage: Hop['stage'], objects: readonly ObjectRef[], note: string): void {
  scene.notes.add(note)
  scene.unobserved.set(note, { stage, objects })
}

/** The hop for an object that the input lacks: a failure if it is known not to exist, else a doubt. */
export function missing(
  scene: Scene,
  stage: Hop['stage'],
  ref: ObjectRef,
  trouble: Partial<Trouble> & { readonly fix: string },
  hint = '',
): Hop {
  if (!scene.input.isCluster && ['Service default/kubernetes', 'Service kube-system/kube-dns'].includes(printRef(ref)))
    return unknown(stage, {
      what: `${printRef(ref)} belongs to the cluster, and is not in the files`,
      object: ref,
      fix: 'ask a cluster',
    })
  if (scene.knows(ref.kind, ref.namespace))
    return fails(stage, { what: `${printRef(ref)} does not exist${hint}`, object: ref, ...trouble })
  return unknown(stage, {
    what: `${printRef(ref)} ${scene.input.isCluster ? 'cannot be read' : 'is not in the files'}${hint}`,
    object: ref,
    fix: howToKnow(scene.input, ref.kind, ref.namespace),
  })
}

/** Whether an address is in a private range, where the cluster's own may be. */
export function isPrivate(ip: Ip): boolean {
  return privateNetworks.some((network) => contains(network, ip))
}

/** Whether a client is a node, which has the Service rules itself. */
export function isNode({ snapshot }: Scene, peer: Peer): boolean {
  const text = peer.kind === 'address' ? peer.ip?.text : undefined
  return (
    text !== undefined &&
    [...snapshot.nodes].some(({ status }) => status?.addresses?.some(({ address }) => address === text))
  )
}

/** Whether a client is certainly outside the cluster. Nodes and Pod ranges can have public addresses. */
export function isOutsider(scene: Scene, peer: Peer): boolean {
  if (peer.kind !== 'address') return false
  const { ip } = peer
  if (ip === undefined) return true
  const { podNetworks } = scene.policies.facts
  return !isPrivate(ip) && !isNode(scene, peer) && !podNetworks.some((network) => contains(network, ip))
}

/** Who has an address. */
export function peerAt(scene: Scene, ip: Ip): Peer {
  const pod = scene.pods.at(ip.text)
  if (pod !== undefined) return { kind: 'pod', pod, ip }
  const mayBePod =
    !isNode(scene, { kind: 'address', ip }) &&
    !scene.knows('Pod') &&
    scene.policies.facts.podNetworks.some((network) => contains(network, ip))
  return mayBePod ? { kind: 'unseen', name: `the owner of ${ip.text}`, ip } : { kind: 'address', ip }
}

/** A Pod as one end of a connection. */
export function peerOf(pod: KnownPod): Peer {
  return { kind: 'pod', pod, ip: pod.addresses[0] }
}

/** A peer in a sentence. */
export function nameOf(peer: Peer): string {
  if (peer.kind === 'pod') return printRef(peer.pod.ref)
  return peer.kind === 'unseen' ? peer.name : (peer.ip?.text ?? 'an address outside the cluster')
}

/** The addresses of a Service's load balancer and its external IPs. */
export function externalAddresses({ spec = {}, status }: Service): readonly string[] {
  const balancers = (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }) =>
    [ip ?? [], hostname ?? []].flat(),
  )
  return [
    ...balancers,
    ...(spec.externalIPs ?? []),
    ...(spec.loadBalancerIP && balancers.length === 0 ? [spec.loadBalancerIP] : []),
  ]
}

/** The entry of a Service for a port. The same number may have an entry for each protocol. */
export function portOf({ spec }: Service, port: number, protocol: string): ServicePort | undefined {
  return spec?.ports?.find((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)
}

/** The Services that have an address or host name. */
export function servicesAt({ snapshot }: Scene, address: string): readonly Service[] {
  return sortedObjects(snapshot.services).filter((service) =>
    [service.spec?.clusterIP, ...(service.spec?.clusterIPs ?? []), ...externalAddresses(service)].includes(address),
  )
}

/** The names that external-dns or k8s_gateway point at an object with these annotations. */
export function publishedNames(annotations: { readonly [key: string]: string } = {}): readonly string[] {
  const listed =
    annotations['external-dns.kubernetes.io/hostname'] ?? annotations['external-dns.alpha.kubernetes.io/hostname']
  return String(listed ?? '')
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((name) => name.replace(/\.$/, ''))
}
