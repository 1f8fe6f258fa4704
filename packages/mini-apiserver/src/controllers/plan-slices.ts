// Computes the EndpointSlices that a Service should have from its Pods. It is pure; the controller in
// endpoint-slices.ts applies the result. Source: k8s.io/endpointslice 0.37 (reconciler.go, utils.go) and KEP-752.

import { deepEqual, familyOf } from '@kubewire/kube-model'
import {
  type ApiObject,
  buildEndpointTopology,
  type JsonObject,
  numberAt,
  objectAt,
  objectsAt,
  textAt,
  textsAt,
} from '@kubewire/kube-model/internal/api'
import { distributeEndpoints } from './distribute-endpoints.ts'

/** The label that names the controller that manages a slice. */
export const managedByLabel = 'endpointslice.kubernetes.io/managed-by'
/** This controller's value for `managedByLabel`, the same as kube-controller-manager's. */
export const controllerName = 'endpointslice-controller.k8s.io'
/** Label with the name of the Service that a slice belongs to. */
export const serviceNameLabel = 'kubernetes.io/service-name'

/** The desired content of a slice. Without an `existingSlice` to update, a new one is created. */
export interface DesiredSlice {
  readonly addressType: string
  readonly ports: readonly JsonObject[]
  readonly endpoints: readonly JsonObject[]
  readonly existingSlice?: ApiObject
}

/** The slices to write and to delete for one Service. */
export interface SlicePlan {
  /** The desired slices, including those that are already up to date. */
  readonly desiredSlices: readonly DesiredSlice[]
  readonly slicesToDelete: readonly ApiObject[]
}

/**
 * Reports whether the controller manages a Service's slices: the Service has a selector and is not of type
 * ExternalName.
 */
export function hasManagedSlices(service: ApiObject): boolean {
  const spec = objectAt(service, 'spec')
  return textAt(spec, 'type') !== 'ExternalName' && Object.keys(objectAt(spec, 'selector')).length > 0
}

/**
 * Plans the slices of a Service, grouped by address family and set of ports.
 *
 * @param pods - the Pods that the Service selects
 * @param slices - the Service's existing slices that this controller manages
 * @param zoneOf - returns the zone of a node, given its name
 */
export function planSlices(
  service: ApiObject,
  pods: readonly ApiObject[],
  slices: readonly ApiObject[],
  zoneOf: (node: string) => string | undefined,
): SlicePlan {
  const spec = objectAt(service, 'spec')
  const desiredSlices: DesiredSlice[] = []
  // The existing slices that this plan has not given any endpoints so far. Those left at the end are deleted, or
  // emptied for an IP family that has no endpoints.
  const unusedSlices = new Set(slices)
  for (const addressType of textsAt(spec, 'ipFamilies')) {
    for (const { ports, endpoints } of groupEndpointsByPorts(service, pods, addressType, zoneOf)) {
      const matchingSlices = [...unusedSlices].filter(
        (slice) => slice['addressType'] === addressType && deepEqual(slice['ports'] ?? [], ports),
      )
      const { forExistingSlices, forNewSlices } = distributeEndpoints(matchingSlices, endpoints)
      for (const [at, existingSlice] of matchingSlices.entries()) {
        const sliceEndpoints = forExistingSlices[at] ?? []
        if (sliceEndpoints.length === 0) continue
        unusedSlices.delete(existingSlice)
        desiredSlices.push({ addressType, ports, endpoints: sliceEndpoints, existingSlice })
      }
      for (const sliceEndpoints of forNewSlices) desiredSlices.push({ addressType, ports, endpoints: sliceEndpoints })
    }
  }
  const slicesToDelete = [...unusedSlices]
  // An IP family without endpoints still gets one empty placeholder slice. An unused slice is reused for it if
  // possible.
  for (const addressType of textsAt(spec, 'ipFamilies')) {
    if (desiredSlices.some((slice) => slice.addressType === addressType)) continue
    const at = slicesToDelete.findIndex((slice) => slice['addressType'] === addressType)
    const [existingSlice] = at < 0 ? [] : slicesToDelete.splice(at, 1)
    desiredSlices.push({
      addressType,
      ports: [],
      endpoints: [],
      ...(existingSlice === undefined ? {} : { existingSlice }),
    })
  }
  return { desiredSlices, slicesToDelete }
}

interface EndpointGroup {
  readonly ports: JsonObject[]
  readonly endpoints: JsonObject[]
}

// Groups the endpoints by their ports. Pods can resolve a named port to different numbers, but a slice has only one set
// of ports.
function groupEndpointsByPorts(
  service: ApiObject,
  pods: readonly ApiObject[],
  addressType: string,
  zoneOf: (node: string) => string | undefined,
): EndpointGroup[] {
  const groups: EndpointGroup[] = []
  for (const pod of pods) {
    const endpoint = buildEndpoint(pod, service, addressType, zoneOf)
    if (!endpoint) continue
    const ports = resolveEndpointPorts(pod, objectAt(service, 'spec'))
    const group = groups.find((candidate) => deepEqual(candidate.ports, ports))
    if (group) group.endpoints.push(endpoint)
    else groups.push({ ports, endpoints: [endpoint] })
  }
  return groups
}

/**
 * Returns the labels for a Service's slices: the Service's own, plus the managed-by, service-name and headless labels.
 */
export function sliceLabels(service: ApiObject): { [key: string]: string } {
  const isHeadless = textAt(objectAt(service, 'spec'), 'clusterIP') === 'None'
  return {
    ...service.metadata.labels,
    [managedByLabel]: controllerName,
    [serviceNameLabel]: service.metadata.name ?? '',
    ...(isHeadless ? { 'service.kubernetes.io/headless': '' } : {}),
  }
}

/** Returns a Pod's endpoint, or `undefined` if the Pod has finished or has no address of this family. */
function buildEndpoint(
  pod: ApiObject,
  service: ApiObject,
  addressType: string,
  zoneOf: (node: string) => string | undefined,
): JsonObject | undefined {
  const status = objectAt(pod, 'status')
  const phase = textAt(status, 'phase')
  const family = addressType === 'IPv6' ? 6 : 4
  const address = addressesOf(status).find((text) => familyOf(text) === family)
  if (address === undefined || phase === 'Succeeded' || phase === 'Failed') return undefined
  const serviceSpec = objectAt(service, 'spec')
  const podSpec = objectAt(pod, 'spec')
  const isTerminating = pod.metadata.deletionTimestamp !== undefined
  const isServing = objectsAt(status, 'conditions').some(
    (condition) => condition['type'] === 'Ready' && condition['status'] === 'True',
  )
  const publishesNotReady = serviceSpec['publishNotReadyAddresses'] === true
  const nodeName = textAt(podSpec, 'nodeName')
  // An endpoint has a hostname only if the Pod's subdomain is the Service's name.
  const hostname = textAt(podSpec, 'subdomain') === service.metadata.name ? textAt(podSpec, 'hostname') : ''
  const { namespace = '', name = '', uid = '' } = pod.metadata
  return {
    addresses: [address],
    conditions: {
      ready: publishesNotReady || (isServing && !isTerminating),
      serving: isServing,
      terminating: isTerminating,
    },
    ...(hostname === '' ? {} : { hostname }),
    targetRef: { kind: 'Pod', namespace, name, uid },
    ...buildEndpointTopology(textAt(serviceSpec, 'trafficDistribution'), nodeName, zoneOf(nodeName)),
  }
}

/** Returns the IPs in a Pod's status: `podIPs`, or `podIP` if that list is empty. */
function addressesOf(status: JsonObject): string[] {
  const podIPs = objectsAt(status, 'podIPs').map((entry) => textAt(entry, 'ip'))
  if (podIPs.length > 0) return podIPs
  const podIP = textAt(status, 'podIP')
  return podIP === '' ? [] : [podIP]
}

// Resolves the Service's ports for one Pod. A named target port that the Pod does not have is omitted.
function resolveEndpointPorts(pod: ApiObject, serviceSpec: JsonObject): JsonObject[] {
  return objectsAt(serviceSpec, 'ports').flatMap((port) => {
    const protocol = textAt(port, 'protocol') || 'TCP'
    const number = resolveTargetPort(pod, port, protocol)
    if (number === undefined) return []
    const appProtocol = textAt(port, 'appProtocol')
    return [{ name: textAt(port, 'name'), protocol, port: number, ...(appProtocol === '' ? {} : { appProtocol }) }]
  })
}

/** Returns the number of a Service port's target in a Pod. A name must match a container port of the same protocol. */
function resolveTargetPort(pod: ApiObject, port: JsonObject, protocol: string): number | undefined {
  const target = port['targetPort'] ?? port['port']
  // A `targetPort` of 0 means that it is unset.
  if (typeof target === 'number') return target === 0 ? numberAt(port, 'port') : target
  const podSpec = objectAt(pod, 'spec')
  const containers = [
    ...objectsAt(podSpec, 'containers'),
    // Init containers with `restartPolicy: Always` are sidecars, whose ports count too.
    ...objectsAt(podSpec, 'initContainers').filter((container) => container['restartPolicy'] === 'Always'),
  ]
  for (const container of containers) {
    const found = objectsAt(container, 'ports').find(
      (containerPort) => containerPort['name'] === target && (textAt(containerPort, 'protocol') || 'TCP') === protocol,
    )
    if (found) return numberAt(found, 'containerPort')
  }
  return undefined
}
