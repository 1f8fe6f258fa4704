// Converts v1 Endpoints objects to EndpointSlices, as Kubernetes' EndpointSlice mirroring controller does. This
// supplies the endpoints of a Service in manifests that has no EndpointSlices and selects no Pods.
// Source: Kubernetes pkg/controller/endpointslicemirroring (addressToEndpoint, epPortsToEpsPorts, shouldMirror).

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

/**
 * Returns the mirrored slices by the `namespace/name` of the Endpoints, which is also that of their Service. Each
 * subset yields one slice for each IP family in which it has addresses.
 */
export function mirrorEndpoints(objects: readonly KubeObject[]): ReadonlyMap<string, readonly EndpointSlice[]> {
  const mirrored = objects.filter((object): object is Endpoints => object.kind === 'Endpoints' && shouldMirror(object))
  return new Map(mirrored.map((endpoints) => [keyOf(endpoints), buildMirroredSlices(endpoints)]))
}

// Endpoints that serve as legacy leader election locks, or that have the skip-mirror label, are not mirrored.
function shouldMirror({ metadata = {} }: Endpoints): boolean {
  const isLock = Object.hasOwn(metadata.annotations ?? {}, 'control-plane.alpha.kubernetes.io/leader')
  return !isLock && metadata.labels?.['endpointslice.kubernetes.io/skip-mirror'] !== 'true'
}

function buildMirroredSlices({ metadata = {}, subsets = [] }: Endpoints): readonly EndpointSlice[] {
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
