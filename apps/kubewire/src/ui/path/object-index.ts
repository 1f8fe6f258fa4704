// Looks up the Service or Pod that has an IP address, so that the web UI's diagrams can link to it.

import type { ClusterSnapshot, Endpoint, EndpointSlice, ObjectRef } from '@kubewire/kube-model'
import { joinHostPort, refOf, serviceNameLabel } from '@kubewire/kube-model'
import type { AssumedPod } from '@kubewire/kube-model/infer'

/** An index of one snapshot's objects by IP address. */
export interface ObjectIndex {
  /** Returns the objects that have this address: Services, Pods, and then each endpoint's Pod or else its Service. */
  objectsWithAddress(address: string): readonly ObjectRef[]
  /**
   * Returns the texts for an endpoint in a diagram: the `title` and `label` of its card (`10.244.1.5`, `endpoint
   * :8080`), and its full `name` (`10.244.1.5:8080`). If the address was made up for the simulation, they name the
   * workload instead.
   */
  describeEndpoint(
    address: string,
    port: number | undefined,
  ): { readonly title: string; readonly label: string; readonly name: string }
}

/**
 * Indexes the snapshot's Services, Pods and EndpointSlices. Manifests usually have workloads but no Pods, so kubewire
 * simulates their Pods and makes up addresses for them. `pods` includes those Pods.
 */
export function createObjectIndex(snapshot: ClusterSnapshot, pods: readonly AssumedPod[]): ObjectIndex {
  const byAddress = objectsByAddress(snapshot)
  const podsByAssumedAddress = new Map<string, AssumedPod>()
  for (const pod of pods) {
    if (!pod.isAddressAssumed) continue
    if (pod.ipv4 !== undefined) podsByAssumedAddress.set(pod.ipv4, pod)
    if (pod.ipv6 !== undefined) podsByAssumedAddress.set(pod.ipv6, pod)
  }
  return {
    objectsWithAddress: (address) => byAddress.get(address) ?? [],
    describeEndpoint: (address, port) => {
      const pod = podsByAssumedAddress.get(address)
      const name = port === undefined ? address : joinHostPort(address, port)
      // Put the port in the label, because a long title is truncated.
      if (pod === undefined) return { title: address, label: `endpoint :${port}`, name }
      // `origin` is a text such as `Deployment shop/tea`.
      const [kind, , workload = ''] = pod.origin.split(/[ /]/)
      return { title: workload, label: `${kind} :${port}`, name: `${pod.origin} on port ${port}` }
    },
  }
}

function objectsByAddress(snapshot: ClusterSnapshot): ReadonlyMap<string, readonly ObjectRef[]> {
  const byAddress = new Map<string, ObjectRef[]>()
  const add = (address: string | undefined, ref: ObjectRef): void => {
    if (address === undefined || address === '' || address === 'None') return
    const existingRefs = byAddress.get(address)
    if (existingRefs === undefined) byAddress.set(address, [ref])
    else if (!existingRefs.some(({ kind, name }) => kind === ref.kind && name === ref.name)) existingRefs.push(ref)
  }
  for (const service of snapshot.services) {
    const { clusterIP, clusterIPs = [], externalIPs = [] } = service.spec ?? {}
    const ref = refOf(service, 'Service')
    for (const address of [clusterIP, ...clusterIPs, ...externalIPs]) add(address, ref)
    for (const { ip } of service.status?.loadBalancer?.ingress ?? []) add(ip, ref)
  }
  for (const pod of snapshot.pods) add(pod.status?.podIP, refOf(pod, 'Pod'))
  for (const slice of snapshot.endpointSlices) {
    for (const endpoint of slice.endpoints ?? []) {
      const ref = ownerOfEndpoint(slice, endpoint)
      if (ref !== undefined) for (const address of endpoint.addresses ?? []) add(address, ref)
    }
  }
  return byAddress
}

/** Returns the endpoint's Pod, or else its Service. */
function ownerOfEndpoint({ metadata }: EndpointSlice, { targetRef }: Endpoint): ObjectRef | undefined {
  const inNamespace = metadata?.namespace === undefined ? {} : { namespace: metadata.namespace }
  const pod = targetRef?.kind === 'Pod' ? targetRef.name : undefined
  if (pod !== undefined) return { kind: 'Pod', name: pod, ...inNamespace }
  const service = metadata?.labels?.[serviceNameLabel]
  return service === undefined ? undefined : { kind: 'Service', name: service, ...inNamespace }
}
