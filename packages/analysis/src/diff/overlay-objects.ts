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

/** Returns the `live` objects, with those of `files` added or replacing their live versions. */
export function overlayObjects(live: readonly KubeObject[], files: readonly KubeObject[]): readonly KubeObject[] {
  const liveById = new Map(live.map((object) => [idOf(object), object]))
  const merged = new Map(liveById)
  // If a Service's selector changes, its EndpointSlices are out of date. They are dropped, so that they are inferred
  // again.
  const staleServices = new Set<string>()
  for (const file of files.map(withDefaultNamespace)) {
    const before = liveById.get(idOf(file))
    merged.set(idOf(file), before === undefined ? file : applied(before, file))
    if (file.kind !== 'Service' || before === undefined) continue
    if (!deepEqual(selectorOf(before), selectorOf(file))) staleServices.add(keyOf(file))
  }
  return [...merged.values()].filter(
    ({ kind, metadata }) =>
      kind !== 'EndpointSlice' || !staleServices.has(`${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}`),
  )
}

function idOf(object: KubeObject): string {
  return `${object.kind} ${keyOf(object)}`
}

function selectorOf(object: KubeObject): unknown {
  return (object as Service).spec?.selector ?? {}
}

/** Returns the object from the file, with the creation timestamp and status of its live version. */
function applied(before: KubeObject, file: KubeObject): KubeObject {
  const { creationTimestamp } = before.metadata ?? {}
  const { status } = before as { readonly status?: unknown }
  const object = {
    ...file,
    metadata: { ...file.metadata, ...(creationTimestamp === undefined ? {} : { creationTimestamp }) },
    ...(status === undefined ? {} : { status }),
  } as KubeObject
  return file.kind === 'Service' ? appliedService(before, object) : object
}

/** Keeps the cluster IPs and node ports that the API server allocated to the live Service. */
function appliedService({ spec: old = {} }: Service, service: Service): Service {
  const { spec = {} } = service
  const { clusterIP, clusterIPs, ipFamilies, healthCheckNodePort } = old
  const keepsClusterIp = spec.type !== 'ExternalName' && (spec.clusterIP ?? '') === '' && clusterIP !== undefined
  const isExposed = spec.type === 'NodePort' || spec.type === 'LoadBalancer'
  const ports = spec.ports?.map((port) => (isExposed ? withNodePort(port, old.ports ?? []) : port))
  return {
    ...service,
    spec: {
      ...spec,
      ...(keepsClusterIp ? { clusterIP, ...(clusterIPs === undefined ? {} : { clusterIPs }) } : {}),
      ...(keepsClusterIp && spec.ipFamilies === undefined && ipFamilies !== undefined ? { ipFamilies } : {}),
      ...(ports === undefined ? {} : { ports }),
      ...(healthCheckNodePort === undefined || !isExposed ? {} : { healthCheckNodePort }),
    },
  }
}

function withNodePort(port: ServicePort, old: readonly ServicePort[]): ServicePort {
  const livePort = old.find(
    ({ port: number, protocol = 'TCP' }) => number === port.port && protocol === (port.protocol ?? 'TCP'),
  )
  return port.nodePort !== undefined || livePort?.nodePort === undefined
    ? port
    : { ...port, nodePort: livePort.nodePort }
}
