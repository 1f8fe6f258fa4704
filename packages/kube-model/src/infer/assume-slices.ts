// Infers the EndpointSlices that a cluster would create, for Services that have none in the manifests. The endpoints
// are the Pods that the Service selects, among those in the manifests and those that their workloads would create (each
// an `AssumedPod`). If it selects none, they come from its v1 Endpoints object, if there is one.

import { buildEndpointTopology } from '../api/endpoint-topology.ts'
import { type Endpoint, type EndpointSlice, serviceNameLabel } from '../objects/endpoint-slice.ts'
import { type KubeObject, keyOf, printRef, refOf } from '../objects/meta.ts'
import { zoneLabel } from '../objects/node.ts'
import type { Service, ServicePort } from '../objects/service.ts'
import type { Problem } from '../problem.ts'
import { compareObjects } from '../snapshot.ts'
import { serviceIpFamilies } from './assume-addresses.ts'
import { type AssumedPod, assumedPods } from './assume-pods.ts'
import { mirrorEndpoints } from './mirror-endpoints.ts'
import { createLabelLookup, podTemplateOf } from './workloads.ts'

type ZonesByNode = ReadonlyMap<string | undefined, string | undefined>

/** Returns the inferred slices, and a warning for each Service that got some or whose selector matches nothing. */
export function assumeEndpointSlices(objects: readonly KubeObject[]): {
  readonly objects: readonly EndpointSlice[]
  readonly problems: readonly Problem[]
} {
  const selectPods = createLabelLookup(assumedPods(objects))
  // Also index the labels of all workloads and Pods, running or not. If a Service selects no Pod, its warning can then
  // distinguish a wrong selector from, for example, a Deployment with no replicas.
  const selectTemplates = createLabelLookup(
    objects.map((object) => ({
      object,
      namespace: object.metadata?.namespace ?? 'default',
      labels: podTemplateOf(object)?.metadata?.labels ?? {},
    })),
  )
  // The slices converted from v1 Endpoints objects, by the `namespace/name` of their Service.
  const mirrored = mirrorEndpoints(objects)
  // The Services that already have an EndpointSlice in the input.
  const servicesWithSlices = new Set(objects.filter(({ kind }) => kind === 'EndpointSlice').map(serviceKeyOfSlice))
  const nodes = objects.filter(({ kind }) => kind === 'Node')
  const zones: ZonesByNode = new Map(nodes.map(({ metadata }) => [metadata?.name, metadata?.labels?.[zoneLabel]]))
  const slices: EndpointSlice[] = []
  const problems: Problem[] = []
  const services = objects.filter((object): object is Service => object.kind === 'Service')
  for (const service of [...services].sort(compareObjects)) {
    if (service.spec?.type === 'ExternalName' || servicesWithSlices.has(keyOf(service))) continue
    const selector = service.spec?.selector ?? {}
    const hasSelector = Object.keys(selector).length > 0
    const { namespace = 'default' } = service.metadata ?? {}
    const selected = selectPods(namespace, selector)
    const mirroredSlices = mirrored.get(keyOf(service))
    if (selected.length === 0 && mirroredSlices !== undefined) {
      slices.push(...mirroredSlices)
      problems.push(mirroredEndpointsWarning(service, mirroredSlices))
    } else if (hasSelector) {
      slices.push(...buildSlices(service, selected, zones))
      if (selected.length > 0) problems.push(podEndpointsWarning(service, selected))
      else {
        const idleWorkloads = selectTemplates(namespace, selector).map(({ object }) => printRef(refOf(object)))
        problems.push(noPodsWarning(service, idleWorkloads))
      }
    }
  }
  return { objects: slices, problems }
}

function serviceKeyOfSlice({ metadata }: KubeObject): string {
  return `${metadata?.namespace}/${metadata?.labels?.[serviceNameLabel]}`
}

/**
 * Returns one slice for each IP family and set of target ports. Pods on which a named port resolves differently go into
 * separate slices.
 */
function buildSlices(service: Service, pods: readonly AssumedPod[], zones: ZonesByNode): EndpointSlice[] {
  const { namespace, name } = service.metadata ?? {}
  const labels = {
    [serviceNameLabel]: name ?? '',
    ...(service.spec?.clusterIP === 'None' ? { 'service.kubernetes.io/headless': '' } : {}),
  }
  const slices: EndpointSlice[] = []
  for (const family of serviceIpFamilies(service.spec ?? {})) {
    // Pods are grouped by their ports as JSON text, because a map would compare arrays by identity.
    const groups = Map.groupBy(
      pods.filter((pod) => addressOf(pod, family) !== undefined),
      (pod) => JSON.stringify(resolveTargetPorts(service.spec?.ports ?? [], pod)),
    )
    for (const [portsJson, members] of groups) {
      slices.push({
        apiVersion: 'discovery.k8s.io/v1',
        kind: 'EndpointSlice',
        metadata: {
          ...(namespace === undefined ? {} : { namespace }),
          name: `${name}-assumed-${slices.length}`,
          labels,
        },
        addressType: family,
        ports: JSON.parse(portsJson) as NonNullable<EndpointSlice['ports']>,
        endpoints: members.map((pod) => endpointOf(pod, family, service, zones.get(pod.nodeName))),
      })
    }
  }
  return slices
}

function endpointOf(pod: AssumedPod, family: string, service: Service, zone: string | undefined): Endpoint {
  // As in a cluster, an endpoint has a hostname only if the Pod's subdomain is the Service's name.
  const hostname = pod.subdomain === service.metadata?.name ? pod.hostname : undefined
  return {
    addresses: [addressOf(pod, family) ?? ''],
    conditions: { ready: isReadyEndpoint(pod, service), serving: pod.isReady, terminating: pod.isTerminating },
    targetRef: { kind: 'Pod', name: pod.name, namespace: pod.namespace },
    ...(hostname === undefined ? {} : { hostname }),
    ...buildEndpointTopology(service.spec?.trafficDistribution, pod.nodeName ?? '', zone),
  }
}

function addressOf(pod: AssumedPod, family: string): string | undefined {
  return family === 'IPv6' ? pod.ipv6 : pod.ipv4
}

function isReadyEndpoint({ isReady, isTerminating }: AssumedPod, { spec }: Service): boolean {
  return spec?.publishNotReadyAddresses === true || (isReady && !isTerminating)
}

/** Returns the slice ports for one Pod. A named `targetPort` that the Pod does not have is omitted. */
function resolveTargetPorts(ports: readonly ServicePort[], pod: AssumedPod): object[] {
  return ports.flatMap(({ name = '', port, protocol = 'TCP', targetPort = port }) => {
    const number = typeof targetPort === 'number' ? targetPort : pod.namedPorts.get(`${protocol} ${targetPort}`)
    return number === undefined ? [] : [{ name, port: number, protocol }]
  })
}

function noPodsWarning(service: Service, idleWorkloads: readonly string[]): Problem {
  const message =
    idleWorkloads.length === 0
      ? 'the selector matches no Pod or workload'
      : `no running Pods in ${idleWorkloads.join(', ')}`
  const object = refOf(service)
  const fallback = 'it has no endpoints'
  return { code: 'CLI_NO_PODS', severity: 'warning', object, path: 'spec.selector', message, fallback }
}

function podEndpointsWarning(service: Service, pods: readonly AssumedPod[]): Problem {
  const from = [...new Set(pods.map((pod) => pod.origin))].join(', ')
  const readyCount = pods.filter((pod) => isReadyEndpoint(pod, service)).length
  return assumedEndpointsWarning(service, readyCount, pods.length - readyCount, from)
}

function mirroredEndpointsWarning(service: Service, slices: readonly EndpointSlice[]): Problem {
  const endpoints = slices.flatMap((slice) => slice.endpoints ?? [])
  const readyCount = endpoints.filter(({ conditions }) => conditions?.ready === true).length
  const from = printRef({ ...refOf(service), kind: 'Endpoints' })
  return assumedEndpointsWarning(service, readyCount, endpoints.length - readyCount, from)
}

/** Builds the warning for a Service with inferred endpoints. `from` names the objects that they were inferred from. */
function assumedEndpointsWarning(service: Service, readyCount: number, notReadyCount: number, from: string): Problem {
  const ready = `${readyCount} ready ${readyCount === 1 ? 'endpoint' : 'endpoints'}`
  return {
    code: 'CLI_ASSUMED_ENDPOINTS',
    severity: 'warning',
    object: refOf(service),
    path: '',
    message: 'no EndpointSlices in the input',
    fallback: `${ready}${notReadyCount === 0 ? '' : ` and ${notReadyCount} not ready`} from ${from} assumed`,
  }
}
