// Computes the endpoints of a Service port from EndpointSlices or an ExternalName, for HTTP backends and streams.
// Addresses that `whyDestinationForbidden` rejects are dropped, so that a Service cannot point nginx at a loopback or
// link-local address or at the controller's own ports.
// Source: ingress-nginx 1.15 internal/ingress/controller/endpointslices.go and serviceEndpoints.

import {
  type ClusterSnapshot,
  compareObjects,
  type EndpointSlice,
  parseIp,
  type Service,
  type ServicePort,
  serviceNameLabel,
} from '@kubewire/kube-model'
import { whyDestinationForbidden } from '../destinations/policy.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { BackendEndpoint } from '../model/backend.ts'

/** Returns the EndpointSlices of a Service. `indexEndpointSlices` builds this function. */
export type EndpointSliceLookup = (namespace: string, service: string) => readonly EndpointSlice[]

/** Indexes the slices of a snapshot by the Service they belong to. */
export function indexEndpointSlices(snapshot: ClusterSnapshot): EndpointSliceLookup {
  const index = new Map<string, EndpointSlice[]>()
  for (const slice of snapshot.endpointSlices) {
    const service = slice.metadata?.labels?.[serviceNameLabel]
    if (service === undefined) continue
    const key = `${slice.metadata?.namespace ?? 'default'}/${service}`
    const slices = index.get(key)
    if (slices === undefined) index.set(key, [slice])
    else slices.push(slice)
  }
  for (const slices of index.values()) if (slices.length > 1) slices.sort(compareObjects)
  return (namespace, service) => index.get(`${namespace}/${service}`) ?? noSlices
}

const noSlices: readonly EndpointSlice[] = []

/**
 * Finds the Service port that an Ingress backend refers to: the first whose number, target port or name equals `port`.
 */
export function findServicePort(service: Service, port: string): ServicePort | undefined {
  return service.spec?.ports?.find(
    (candidate) =>
      String(candidate.port) === port || targetPortText(candidate) === port || (candidate.name ?? '') === port,
  )
}

/**
 * Returns the ready endpoints of a Service port, without duplicates, in the order of the slices. Topology hints may
 * limit them to the controller's zone. An ExternalName Service gives its target instead.
 */
export function collectReadyEndpoints(
  service: Service,
  port: ServicePort,
  protocol: 'TCP' | 'UDP',
  endpointSlicesOf: EndpointSliceLookup,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  if (service.spec?.type === 'ExternalName') return allowedExternalTarget(service, port, options)
  const zone = hintedZone(service, options)
  const byAddress = new Map<string, BackendEndpoint>()
  const { namespace = 'default', name = '' } = service.metadata ?? {}
  for (const slice of endpointSlicesOf(namespace, name)) {
    const ports = slicePorts(slice, port, protocol)
    for (const endpoint of hintedEndpoints(slice, zone, service)) {
      if (endpoint.conditions?.ready === false) continue
      for (const portNumber of ports) {
        for (const address of endpoint.addresses ?? []) {
          if (whyDestinationForbidden({ address, port: portNumber, purpose: 'endpoint' }, options) !== undefined)
            continue
          byAddress.set(`${address} ${portNumber}`, { address, port: portNumber })
        }
      }
    }
  }
  return [...byAddress.values()]
}

function allowedExternalTarget(
  service: Service,
  port: ServicePort,
  options: ControllerOptions,
): readonly BackendEndpoint[] {
  return parseExternalNameTarget(service, port).filter((target) => {
    // The addresses of a DNS name are not known yet. They are checked at run time, when the name is resolved.
    const isDnsName = parseIp(target.address) === undefined
    return isDnsName || whyDestinationForbidden({ ...target, purpose: 'endpoint' }, options) === undefined
  })
}

const dnsNamePattern = /^(?=.{1,253}$)[a-z0-9](?:[a-z0-9-]*[a-z0-9])?(?:\.[a-z0-9](?:[a-z0-9-]*[a-z0-9])?)*$/

/**
 * Returns the name or address that an ExternalName Service points to, even if it is forbidden, as a list of one. The
 * list is empty if the name is malformed. The port is the numeric `targetPort`, or else the Service port.
 */
export function parseExternalNameTarget(service: Service, port: ServicePort): readonly BackendEndpoint[] {
  const externalName = service.spec?.externalName ?? ''
  // `localhost` becomes an IP address, so that the check for loopback addresses applies to it.
  const name = externalName.replace(/\.$/, '').replace(/^localhost$/, '127.0.0.1')
  const target = Number(port.targetPort ?? port.port)
  const portNumber = Number.isInteger(target) && target > 0 ? target : port.port
  if (parseIp(name) !== undefined) return [{ address: name, port: portNumber }]
  const isMalformedIp = /^[0-9.]+$/.test(name)
  if (isMalformedIp || !dnsNamePattern.test(name)) return []
  // Keeps a trailing dot, which stops the resolver from applying its search list.
  return [{ address: externalName, port: portNumber }]
}

/**
 * Returns the port numbers to connect to on a slice's endpoints. Each slice port with the right protocol contributes:
 *
 * - its own number, if it has the Service port's name or the Service port is unnamed;
 * - otherwise the Service's `targetPort`, if that is a number.
 *
 * For a slice without ports, only a numeric `targetPort` is returned.
 */
function slicePorts(slice: EndpointSlice, port: ServicePort, protocol: 'TCP' | 'UDP'): readonly number[] {
  const target = typeof port.targetPort === 'number' ? port.targetPort : undefined
  const ports = slice.ports ?? []
  if (ports.length === 0) return target === undefined ? [] : [target]
  const numbers = ports
    .filter((candidate) => (candidate.protocol ?? 'TCP') === protocol)
    .map((candidate) => {
      const matchesName = (port.name ?? '') === '' || port.name === (candidate.name ?? '')
      return matchesName ? (candidate.port ?? target) : target
    })
  return [...new Set(numbers.filter((portNumber) => portNumber !== undefined && portNumber > 0))] as number[]
}

/** Returns the controller's zone if topology-aware routing applies to the Service, and otherwise `undefined`. */
function hintedZone(service: Service, options: ControllerOptions): string | undefined {
  if (!options.topologyAwareRouting || options.zone === undefined) return undefined
  const mode = service.metadata?.annotations?.['service.kubernetes.io/topology-mode']
  const wantsHints = mode?.toLowerCase() === 'auto' || service.spec?.trafficDistribution === 'PreferClose'
  return wantsHints ? options.zone : undefined
}

/** Returns the endpoints of a slice that are hinted for `zone`, or all of them if hints do not apply. */
function hintedEndpoints(
  slice: EndpointSlice,
  zone: string | undefined,
  service: Service,
): NonNullable<EndpointSlice['endpoints']> {
  const endpoints = slice.endpoints ?? []
  const zonesOf = (endpoint: (typeof endpoints)[number]): readonly string[] =>
    (endpoint.hints?.forZones ?? []).map(({ name }) => name)
  // Hints are used only if every endpoint of the slice has one.
  if (zone === undefined || endpoints.some((endpoint) => zonesOf(endpoint).length === 0)) return endpoints
  const inZone = endpoints.filter((endpoint) => zonesOf(endpoint).includes(zone))
  // If the slice has no endpoint for the zone, `trafficDistribution: PreferClose` falls back to all its endpoints. The
  // `topology-mode` annotation has no such fallback.
  return inZone.length === 0 && service.spec?.trafficDistribution === 'PreferClose' ? endpoints : inZone
}

/** Returns the target port as text. A missing one is `0`, as in the Go code of ingress-nginx. */
function targetPortText(port: ServicePort): string {
  return port.targetPort === undefined ? '0' : String(port.targetPort)
}
