// Computes the objects that a cluster would have after `kubectl apply` of some files, for `diff --live`. An applied
// object keeps its live status and creation time, and a Service also its allocated addresses and ports. As with
// `kubectl apply`, objects that are not in the files remain.

import {
  deepEqual,
  type KubeObject,
  keyOf,
  type Service,
  type ServicePort,
  serviceNameLabel,
  withDefaultNamespace,
} from '@kubewire/kube-model'
import { isCustomWithBuiltInKind, objectIdentityKey } from '@kubewire/kube-model/internal'

/** Returns the live objects, with those of the files added or replacing their live versions. */
export function simulateKubectlApply(
  liveObjects: readonly KubeObject[],
  fileObjects: readonly KubeObject[],
): readonly KubeObject[] {
  const liveById = new Map(liveObjects.map((object) => [objectIdentityKey(object), object]))
  const merged = new Map(liveById)
  // If a Service's selector changes, its live EndpointSlices list the wrong Pods, so they are left out of the result.
  // The caller then infers the Service's endpoints again.
  const staleServices = new Set<string>()
  for (const fileObject of fileObjects.map(withDefaultNamespace)) {
    const id = objectIdentityKey(fileObject)
    const liveObject = liveById.get(id)
    merged.set(id, liveObject === undefined ? fileObject : withLiveState(liveObject, fileObject))
    if (!isCoreService(fileObject) || liveObject === undefined) continue
    if (!deepEqual(selectorOf(liveObject), selectorOf(fileObject))) staleServices.add(keyOf(fileObject))
  }
  return [...merged.values()].filter(
    ({ kind, metadata }) =>
      kind !== 'EndpointSlice' || !staleServices.has(`${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}`),
  )
}

function isCoreService(object: KubeObject): boolean {
  return object.kind === 'Service' && !isCustomWithBuiltInKind(object)
}

function selectorOf(object: KubeObject): unknown {
  return (object as Service).spec?.selector ?? {}
}

/** Returns the file's object with the live creation timestamp and status and, for a Service, the live allocations. */
function withLiveState(liveObject: KubeObject, fileObject: KubeObject): KubeObject {
  const { creationTimestamp } = liveObject.metadata ?? {}
  const { status } = liveObject as { readonly status?: unknown }
  const object = {
    ...fileObject,
    metadata: { ...fileObject.metadata, ...(creationTimestamp === undefined ? {} : { creationTimestamp }) },
    ...(status === undefined ? {} : { status }),
  } as KubeObject
  return isCoreService(fileObject) ? withLiveAllocations(liveObject, object) : object
}

/**
 * Copies to `service` what the API server allocated to the live Service. Cluster IPs, IP families, node ports and
 * `healthCheckNodePort` are copied only if `service` does not set them.
 */
function withLiveAllocations({ spec: liveSpec = {} }: Service, service: Service): Service {
  const { spec = {} } = service
  const { clusterIP, clusterIPs, ipFamilies, healthCheckNodePort } = liveSpec
  const needsClusterIp = spec.type !== 'ExternalName' && (spec.clusterIP ?? '') === ''
  const keepsClusterIp = needsClusterIp && clusterIP !== undefined
  const keepsIpFamilies = keepsClusterIp && spec.ipFamilies === undefined
  const isExposed = spec.type === 'NodePort' || spec.type === 'LoadBalancer'
  const keepsHealthCheckPort = isExposed && (spec.healthCheckNodePort ?? 0) === 0
  const ports = spec.ports?.map((port) => (isExposed ? withNodePort(port, liveSpec.ports ?? []) : port))
  return {
    ...service,
    spec: {
      ...spec,
      ...(keepsClusterIp && { clusterIP }),
      ...(keepsClusterIp && clusterIPs !== undefined && { clusterIPs }),
      ...(keepsIpFamilies && ipFamilies !== undefined && { ipFamilies }),
      ...(ports !== undefined && { ports }),
      ...(keepsHealthCheckPort && healthCheckNodePort !== undefined && { healthCheckNodePort }),
    },
  }
}

function withNodePort(port: ServicePort, livePorts: readonly ServicePort[]): ServicePort {
  const livePort = livePorts.find(
    ({ port: number, protocol = 'TCP' }) => number === port.port && protocol === (port.protocol ?? 'TCP'),
  )
  // As in the API, 0 means that the port is not set.
  const isUnset = (port.nodePort ?? 0) === 0
  return isUnset && livePort?.nodePort !== undefined ? { ...port, nodePort: livePort.nodePort } : port
}
