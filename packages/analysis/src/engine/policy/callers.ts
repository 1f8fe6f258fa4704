// For each port of a Service, lists the clients that may connect under NetworkPolicy. If a namespace has
// several workloads and all get the same result, they are listed as one group.
//
// The input is a set of manifests, or the objects of a cluster. It need not contain Pods, so a `KnownPod` can also be
// a workload's Pod template, or a placeholder that was inferred from a Service's selector.

import { compareText, type ObjectRef, printRef } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Input } from '../../input/input.ts'
import type { KnownPod } from '../../input/known-pods.ts'
import { podIndex } from '../../input/pod-index.ts'
import { typicalDnsPod } from '../../policy/network-policy.ts'
import { peerOf } from '../clients/peers.ts'
import { createExplainContext, type ExplainContext } from '../explain-context.ts'
import { findServiceEndpoints, knownOrInferredSlices } from '../service/service-endpoints.ts'
import { gatewayOfService } from '../web/controller-pods.ts'
import { isController } from '../web/controller-service.ts'
import { buildCallees, type Callee, evaluatePolicyAccess, indexClientPods, type PolicyAccess } from './connections.ts'

/** A group of clients that NetworkPolicy treats alike. */
export interface CallerGroup {
  /** A label such as `any Pod`, `no Pod`, `namespace shop`, `shop/tea` or `Pods not in the input`. */
  readonly name: string
  /** `allowed`, `denied`, `partly allowed` if only some endpoints are allowed, or `not known`. */
  readonly access: PolicyAccess
  /** Whether the group is the whole namespace of `example`, or only that workload. Absent for wider groups. */
  readonly scope?: 'namespace' | 'workload'
  /** A member of the group, if the input has one. */
  readonly example: ObjectRef | undefined
}

/** Ports of a Service that allow the same clients. */
export interface PortsWithCallers {
  /** For example `80/TCP`. */
  readonly ports: readonly string[]
  readonly callers: readonly CallerGroup[]
}

/** The workloads behind a Service, and the clients that may connect to its ports. */
export interface ServiceCallers {
  /** The workloads that the Service selects. */
  readonly workloads: readonly ObjectRef[]
  /**
   * The Service's ports, grouped by the clients that they allow. Empty if the Service has neither a selector nor
   * endpoints.
   */
  readonly called: readonly PortsWithCallers[]
  /** True if the Service's Pods are an ingress controller or Gateway, past which `explain` follows a connection. */
  readonly isController: boolean
}

/**
 * Represents every Pod that is not in the input: it has no labels, and no NetworkPolicy names its namespace.
 * `typicalDnsPod` only supplies defaults for the remaining fields.
 */
const unknownPod: KnownPod = { ...typicalDnsPod, namespace: '(another)', labels: {} }

/**
 * Returns a function that summarizes one Service. The work is done on demand, because summarizing every Service of a
 * large cluster is slow.
 */
export function createServiceCallersLookup(input: Input): (service: ObjectRef) => ServiceCallers {
  const wholeContext = createExplainContext(input, {})
  // A cluster has the real Pods. A workload's template would repeat them, or stand for Pods that do not run.
  const context = input.isCluster
    ? { ...wholeContext, pods: podIndex(input.objects.filter(({ kind }) => kind === 'Pod')) }
    : wholeContext
  // A `Callee` is one port of a Service, with its endpoints. Its `destinationName` names the Service.
  const portsByService = Map.groupBy(buildCallees(context).values(), ({ destinationName }) => destinationName)
  const clients = distinctClients(context)
  return (service) => {
    const servicePorts = portsByService.get(printRef(service)) ?? portsWithoutKnownPods(context, service)
    const perPort = servicePorts.map((callee) => ({ callee, callers: groupAllowedCallers(context, clients, callee) }))
    const pods = servicePorts.flatMap(({ endpoints }) =>
      endpoints.flatMap(({ peer }) => (peer.kind === 'pod' ? [peer.pod] : [])),
    )
    // A placeholder Pod has its Service as its `ref`, and is not a workload.
    const workloads = new Map(pods.filter(({ ref }) => ref.kind !== 'Service').map(({ ref }) => [printRef(ref), ref]))
    return {
      workloads: [...workloads.values()],
      isController: pods.some(isController) || servicePorts.some((one) => one.service && gatewayOfService(one.service)),
      // Merge the ports that allow the same clients.
      called: [...Map.groupBy(perPort, ({ callers }) => JSON.stringify(callers)).values()].map((group) => ({
        ports: group.map(({ callee }) => portLabel(callee)),
        callers: group[0]?.callers ?? [],
      })),
    }
  }
}

/** Returns `80/TCP` for the port named `TCP 80`. */
function portLabel({ protocolAndPort }: Callee): string {
  return protocolAndPort.split(' ').reverse().join('/')
}

/**
 * The fallback for a Service that leads to no Pod of the input. Returns its ports that still have endpoints, such as
 * the addresses of a manually written EndpointSlice.
 */
function portsWithoutKnownPods(context: ExplainContext, ref: ObjectRef): readonly Callee[] {
  const service = context.snapshot.services.get(ref.name, ref.namespace)
  if (service === undefined) return []
  return (service.spec?.ports ?? []).flatMap((port) => {
    const { protocol = 'TCP' } = port
    const endpoints = findServiceEndpoints(context, knownOrInferredSlices(context, service), port)
    return endpoints.length === 0
      ? []
      : { destinationName: printRef(ref), protocolAndPort: `${protocol} ${port.port}`, protocol, endpoints }
  })
}

/**
 * Returns the clients sorted by reference, with one Pod for each set of replicas, because a policy cannot distinguish
 * replicas. Pods count as replicas if they have an owner and share their namespace and labels.
 */
function distinctClients(context: ExplainContext): readonly KnownPod[] {
  const pods = [...indexClientPods(context).values()].sort((a, b) => compareText(printRef(a.ref), printRef(b.ref)))
  return [...Map.groupBy(pods, replicaKeyOf).values()].flatMap((group) => group.slice(0, 1))
}

const replicaKeyOf = memoizeByIdentity(({ ref, object, namespace, labels }: KnownPod): string =>
  ref.kind === 'Pod' && object.metadata?.ownerReferences?.length ? JSON.stringify([namespace, labels]) : printRef(ref),
)

/**
 * Groups the clients that may connect to one port, as broadly as possible: all Pods, then whole namespaces, then single
 * workloads. The Pods behind the port itself are not counted as clients.
 */
function groupAllowedCallers(
  context: ExplainContext,
  clients: readonly KnownPod[],
  callee: Callee,
): readonly CallerGroup[] {
  const isBackend = (pod: KnownPod): boolean =>
    callee.endpoints.some(({ peer }) => peer.kind === 'pod' && replicaKeyOf(peer.pod) === replicaKeyOf(pod))
  const accessByPod = clients
    .filter((pod) => !isBackend(pod))
    .map((pod) => ({ pod, access: evaluatePolicyAccess(context, peerOf(pod), callee) }))
  const unknownPodAccess = evaluatePolicyAccess(context, peerOf(unknownPod), callee)
  const [endpoint] = callee.endpoints
  // As the example, prefer a client in the backend's namespace.
  const clientInSameNamespace = accessByPod.find(
    ({ pod }) => endpoint?.peer.kind === 'pod' && pod.namespace === endpoint.peer.pod.namespace,
  )
  const example = (clientInSameNamespace ?? accessByPod[0])?.pod.ref
  if (accessByPod.every(({ access }) => access === unknownPodAccess))
    return [{ name: unknownPodAccess === 'denied' ? 'no Pod' : 'any Pod', access: unknownPodAccess, example }]
  const byNamespace = Map.groupBy(accessByPod, ({ pod }) => pod.namespace)
  const groups: readonly CallerGroup[] = [
    ...[...byNamespace].flatMap(([namespace, members]) => callersInNamespace(namespace, members)),
    { name: 'Pods not in the input', access: unknownPodAccess, example: undefined },
  ]
  return groups.filter(({ access }) => access !== 'denied')
}

/** Returns one group for a namespace that has several workloads, all with the same result. Otherwise one for each. */
function callersInNamespace(
  namespace: string,
  members: readonly { readonly pod: KnownPod; readonly access: PolicyAccess }[],
): readonly CallerGroup[] {
  const [first] = members
  if (first !== undefined && members.length > 1 && members.every(({ access }) => access === first.access))
    return [{ name: `namespace ${namespace}`, access: first.access, scope: 'namespace', example: first.pod.ref }]
  return members.map(({ pod, access }) => ({
    name: `${namespace}/${pod.ref.name}`,
    access,
    scope: 'workload',
    example: pod.ref,
  }))
}
