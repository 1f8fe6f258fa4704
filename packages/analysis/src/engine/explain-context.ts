// Defines `ExplainContext`, the context that every step of `explain` receives, and helpers that look up addresses, Pods
// and Services in it. `explain` follows one connection through a cluster's objects, which come from manifest files or
// from a live cluster (`input.isCluster`). With `--probe`, it also makes the real connection.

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
import { completenessAdvice, hasAllOfKind } from '../input/completeness.ts'
import type { IngressOptions } from '../input/ingress-input.ts'
import type { Input } from '../input/input.ts'
import { type KnownPod, type PodIndex, podIndex } from '../input/pod-index.ts'
import type { ProxySettings } from '../input/proxy-input.ts'
import { withAssumedSecrets } from '../input/referenced-secrets.ts'
import { type FlowEnd, privateNetworks } from '../policy/network-policy.ts'
import { buildPolicyIndex, type PolicyIndex } from '../policy/policy-index.ts'
import { type Arrival, failingHop, type Hop, type HopProblem, unknownHop } from './hop.ts'

/** Options of `explain`. */
export interface ExplainOptions {
  /**
   * Treats the files as the whole cluster, so that a missing object causes a failure. By default, a missing object
   * gives the verdict `unknownHop`.
   */
  readonly isComplete?: boolean
  /** The flags of the ingress-nginx or ingress-ts controller. Defaults to the flags of its workload in the input. */
  readonly ingress?: IngressOptions
  /** The configuration of kube-proxy. */
  readonly proxy?: ProxySettings
  /**
   * The Corefile of the cluster DNS. Defaults to the ConfigMap `kube-system/coredns` of the input, or else to kubeadm's
   * Corefile.
   */
  readonly corefile?: Corefile | undefined
}

/**
 * The context for explaining one connection: the input, its indexes, and the notes and backends that the steps collect.
 * `hasAll(kind, namespace)` reports whether the input has all such objects, so that a missing one does not exist.
 */
export interface ExplainContext {
  readonly input: Input
  readonly snapshot: ClusterSnapshot
  readonly options: ExplainOptions
  readonly pods: PodIndex
  readonly policies: PolicyIndex
  readonly notes: Set<string>
  /**
   * The notes that state an assumption, each with the stage of the connection (such as `backend`) and the objects that
   * it concerns. `--probe` drops such a note once it has observed that stage.
   */
  readonly unverifiedNotes: Map<string, Pick<Hop, 'stage' | 'objects'>>
  /** True if an external client can also reach internal Ingresses and Gateways. */
  readonly isOnPrivateNetwork?: boolean
  /** The backends that the connection has reached so far. */
  readonly reachedBackends: Arrival[]
  inputHasAll(kind: string, namespace?: string): boolean
}

/**
 * Creates the context. `question` is the connection to explain. If its client has credentials and the input is an
 * incomplete set of files, missing authentication Secrets are assumed to exist.
 */
export function createExplainContext(
  originalInput: Input,
  options: ExplainOptions,
  question: { readonly credentials?: unknown } = {},
): ExplainContext {
  const isComplete = options.isComplete === true
  const mayLackSecrets = !originalInput.isCluster && !isComplete
  const input = question.credentials && mayLackSecrets ? withAssumedSecrets(originalInput) : originalInput
  return {
    input,
    snapshot: input.snapshot,
    options,
    pods: podIndex(input.objects),
    policies: buildPolicyIndex(input, isComplete),
    notes: new Set(),
    unverifiedNotes: new Map(),
    reachedBackends: [],
    inputHasAll: (kind, namespace) => hasAllOfKind(input, isComplete, kind, namespace),
  }
}

/** Records an assumption as a note. `--probe` can confirm or refute it by observing this stage. */
export function noteAssumption(
  context: ExplainContext,
  stage: Hop['stage'],
  objects: readonly ObjectRef[],
  note: string,
): void {
  context.notes.add(note)
  context.unverifiedNotes.set(note, { stage, objects })
}

/**
 * Returns the hop (the result of one step) for an object that is not in the input. Its verdict is `failingHop` if the object
 * is known not to exist, and `unknownHop` otherwise.
 *
 * @param problem - the fix, and optionally the referring object and field. Used only if the verdict is `failingHop`.
 * @param hint - text to append to the description, such as a similar name
 */
export function missingObjectHop(
  context: ExplainContext,
  stage: Hop['stage'],
  ref: ObjectRef,
  problem: Partial<HopProblem> & { readonly fix: string },
  hint = '',
): Hop {
  // The cluster provides these two Services itself, so their absence from files does not show that they are missing.
  const isBuiltIn = ['Service default/kubernetes', 'Service kube-system/kube-dns'].includes(printRef(ref))
  if (isBuiltIn && !context.input.isCluster)
    return unknownHop(stage, {
      what: `${printRef(ref)} belongs to the cluster, and is not in the files`,
      object: ref,
      fix: 'ask a cluster',
    })
  if (context.inputHasAll(ref.kind, ref.namespace))
    return failingHop(stage, { what: `${printRef(ref)} does not exist${hint}`, object: ref, ...problem })
  return unknownHop(stage, {
    what: `${printRef(ref)} ${context.input.isCluster ? 'cannot be read' : 'is not in the files'}${hint}`,
    object: ref,
    fix: completenessAdvice(context.input, ref.kind, ref.namespace),
  })
}

/** Reports whether an address is in a private range, and so could belong to the cluster. */
export function isPrivateIp(ip: Ip): boolean {
  return privateNetworks.some((network) => contains(network, ip))
}

/** Reports whether a client has the address of a Node. A node has kube-proxy's rules, so it can reach cluster IPs. */
export function isNodePeer({ snapshot }: ExplainContext, peer: FlowEnd): boolean {
  const text = peer.kind === 'address' ? peer.ip?.text : undefined
  return (
    text !== undefined &&
    [...snapshot.nodes].some(({ status }) => status?.addresses?.some(({ address }) => address === text))
  )
}

/**
 * Reports whether a client is certainly outside the cluster. A public address is not enough, because nodes and Pod
 * ranges can have public addresses.
 */
export function isExternalClient(context: ExplainContext, peer: FlowEnd): boolean {
  if (peer.kind !== 'address') return false
  const { ip } = peer
  // An address peer without an IP stands for any address outside the cluster.
  if (ip === undefined) return true
  const { podNetworks } = context.policies.environment
  return !isPrivateIp(ip) && !isNodePeer(context, peer) && !podNetworks.some((network) => contains(network, ip))
}

/**
 * Returns the owner of an address: a known Pod, a possible Pod that is not in the input (`unseen`), or a plain address.
 */
export function peerAt(context: ExplainContext, ip: Ip): FlowEnd {
  const pod = context.pods.findByAddress(ip.text)
  if (pod !== undefined) return { kind: 'pod', pod, ip }
  const mayBePod =
    !isNodePeer(context, { kind: 'address', ip }) &&
    !context.inputHasAll('Pod') &&
    context.policies.environment.podNetworks.some((network) => contains(network, ip))
  return mayBePod ? { kind: 'unseen', name: `the owner of ${ip.text}`, ip } : { kind: 'address', ip }
}

/** Wraps a Pod as one end of a connection, using its first address. */
export function peerOf(pod: KnownPod): FlowEnd {
  return { kind: 'pod', pod, ip: pod.addresses[0] }
}

/** Names one end of a connection for a message. */
export function printPeer(peer: FlowEnd): string {
  if (peer.kind === 'pod') return printRef(peer.pod.ref)
  return peer.kind === 'unseen' ? peer.name : (peer.ip?.text ?? 'an address outside the cluster')
}

/**
 * Returns a Service's load balancer addresses and external IPs. Uses `spec.loadBalancerIP` if the status has no
 * address.
 */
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

/**
 * Returns the Service port with this number and protocol. A Service may list the same number once for each protocol.
 */
export function findPortByNumber({ spec }: Service, port: number, protocol: string): ServicePort | undefined {
  return spec?.ports?.find((one) => one.port === port && (one.protocol ?? 'TCP') === protocol)
}

/** Returns the Services whose cluster IP, external IP or load balancer has this address or host name. */
export function servicesWithAddress({ snapshot }: ExplainContext, address: string): readonly Service[] {
  return sortedObjects(snapshot.services).filter((service) =>
    [service.spec?.clusterIP, ...(service.spec?.clusterIPs ?? []), ...externalAddresses(service)].includes(address),
  )
}

/** Returns the host names in an object's external-dns annotation. Both external-dns and k8s_gateway publish them. */
export function externalDnsHostnames(annotations: { readonly [key: string]: string } = {}): readonly string[] {
  const listed =
    annotations['external-dns.kubernetes.io/hostname'] ?? annotations['external-dns.alpha.kubernetes.io/hostname']
  return String(listed ?? '')
    .split(/[\s,]+/)
    .filter(Boolean)
    .map((name) => name.replace(/\.$/, ''))
}
