// Converts v1 Endpoints objects to EndpointSlices, as the mirroring controller does. assume-slices.ts uses the result
// only if a Service has no EndpointSlices and selects no Pods. Source: Kubernetes pkg/controller/endpointslicemirroring
// (addressToEndpoint, epPortsToEpsPorts, shouldMirror).

import { type Endpoint, type EndpointSlice, serviceNameLabel } from '../objects/endpoint-slice.ts'
import { type KubeObject, keyOf } from '../objects/meta.ts'

interface Endpoints extends KubeObject {
  readonly subsets?: readonly EndpointSubset[]
}

interface EndpointSubset {
  readonly addresses?: readonly EndpointAddress[]
  readonly notReadyAddresses?: readonly EndpointAddress[]
  readonly ports?: EndpointSlice['ports']
}

type EndpointAddress = Pick<Endpoint, 'hostname' | 'nodeName' | 'targetRef'> & { readonly ip?: string }

/** Returns the mirrored slices by the Service's `namespace/name`, with one slice for each subset and IP family. */
export function mirrorEndpoints(objects: readonly KubeObject[]): ReadonlyMap<string, readonly EndpointSlice[]> {
  const mirrored = objects.filter((object): object is Endpoints => object.kind === 'Endpoints' && isMirrored(object))
  return new Map(mirrored.map((endpoints) => [keyOf(endpoints), slicesOf(endpoints)]))
}

// Endpoints that serve as legacy leader election locks, or that have the skip-mirror label, are not mirrored.
function isMirrored({ metadata = {} }: Endpoints): boolean {
  const isLock = Object.hasOwn(metadata.annotations ?? {}, 'control-plane.alpha.kubernetes.io/leader')
  return !isLock && metadata.labels?.['endpointslice.kubernetes.io/skip-mirror'] !== 'true'
}

function slicesOf({ metadata = {}, subsets = [] }: Endpoints): readonly EndpointSlice[] {
  const { namespace, name = '' } = metadata
  const bodies = subsets.flatMap((subset) => (['IPv4', 'IPv6'] as const).map((family) => sliceBodyOf(subset, family)))
  return bodies
    .filter(({ endpoints }) => endpoints.length > 0)
    .map((body, at) => ({
      apiVersion: 'discovery.k8s.io/v1',
      kind: 'EndpointSlice',
      metadata: {
        ...(namespace === undefined ? {} : { namespace }),
        name: `${name}-mirrored-${at}`,
        labels: { ...metadata.labels, [serviceNameLabel]: name },
      },
      ...body,
    }))
}

function sliceBodyOf(
  { addresses = [], notReadyAddresses = [], ports = [] }: EndpointSubset,
  family: 'IPv4' | 'IPv6',
): Pick<EndpointSlice, 'addressType' | 'ports'> & { readonly endpoints: readonly Endpoint[] } {
  const endpoints = (list: readonly EndpointAddress[], ready: boolean): Endpoint[] =>
    list
      .filter(({ ip = '' }) => ip !== '' && (ip.includes(':') ? 'IPv6' : 'IPv4') === family)
      .map(({ ip = '', ...details }) => ({ addresses: [ip], conditions: { ready }, ...details }))
  return {
    addressType: family,
    ports: ports.map((port) => ({ ...port, name: port.name ?? '', protocol: port.protocol ?? 'TCP' })),
    endpoints: [...endpoints(addresses, true), ...endpoints(notReadyAddresses, false)],
  }
}
