// Generates the checks of `kubewire up` for arbitrary manifests, from the Services, Ingresses and routes of the demo
// cluster. A check is a command, such as dig or curl, and its expected output. examples/shop has a fixed list of checks
// instead (see registry.ts).

import { type Cluster, defineResource, type Resource } from '@kubewire/informer'
import { ConfigMaps, EndpointSlices, Ingresses, Namespaces, Secrets, Services } from '@kubewire/informer/resources'
import {
  type ClusterSnapshot,
  type Ingress,
  type KubeObject,
  keyOf,
  type Service,
  snapshotOf,
  sortedObjects,
} from '@kubewire/kube-model'
import { gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import type { DemoContext } from '../context.ts'
import type { DemoCheck } from './check.ts'
import { ingressChecksOf } from './generated-ingress-checks.ts'
import { routeChecks } from './route-checks.ts'
import { serviceChecks } from './service-checks.ts'

// The demo's own infrastructure Services, which are not checked.
const infrastructureServices = new Set([
  'default/kubernetes',
  'kube-system/kube-dns',
  'ingress-nginx/ingress-nginx-controller',
])

// At most this many Services and Ingresses are checked, which is enough to show that the demo works.
const maxObjectsPerKind = 15

/** Returns checks for the routes of the running cluster, and for up to `maxObjectsPerKind` Services and Ingresses. */
export async function generateChecks(context: DemoContext): Promise<readonly DemoCheck[]> {
  const { snapshot, services, ingresses } = await listUserObjects(context)
  const settings = snapshot.configMaps.get('ingress-nginx-controller', 'ingress-nginx')?.data
  return [
    ...services.flatMap((service) => serviceChecks(snapshot, service)),
    ...ingresses.flatMap((ingress) => ingressChecksOf(ingress, settings)),
    ...routeChecks(snapshot),
  ]
}

/**
 * Returns a snapshot of the running cluster, and the first `maxObjectsPerKind` of the user's Services and Ingresses.
 */
export async function listUserObjects(
  context: DemoContext,
): Promise<{ snapshot: ClusterSnapshot; services: readonly Service[]; ingresses: readonly Ingress[] }> {
  const snapshot = await readClusterSnapshot(context)
  const services = sortedObjects(snapshot.services).filter((service) => !infrastructureServices.has(keyOf(service)))
  return {
    snapshot,
    services: services.slice(0, maxObjectsPerKind),
    ingresses: sortedObjects(snapshot.ingresses).slice(0, maxObjectsPerKind),
  }
}

const gatewayResources = Object.entries(gatewayKinds).map(([kind, plural]) =>
  defineResource<KubeObject>({
    group: gatewayGroup,
    version: 'v1',
    plural: plural.toLowerCase(),
    kind,
    isNamespaced: kind !== 'GatewayClass',
  }),
)

async function readClusterSnapshot({ cluster }: DemoContext): Promise<ClusterSnapshot> {
  const gatewayLists = await Promise.all(
    gatewayResources.map((resource) => listAll(cluster, resource).catch(emptyIfNotServed)),
  )
  return snapshotOf([
    ...gatewayLists.flat(),
    ...(await listAll(cluster, Namespaces)),
    ...(await listAll(cluster, Secrets)),
    ...(await listAll(cluster, Services)),
    ...(await listAll(cluster, EndpointSlices)),
    ...(await listAll(cluster, Ingresses)),
    ...(await listAll(cluster, ConfigMaps)),
  ])
}

/** The user's files may replace a Gateway API CRD with an older one that lacks `v1`. */
function emptyIfNotServed(error: { readonly status?: { readonly code?: number } }): readonly KubeObject[] {
  if (error.status?.code === 404) return []
  throw error
}

async function listAll<T extends KubeObject>(cluster: Cluster, resource: Resource<T>): Promise<readonly T[]> {
  const page = await cluster.source(resource).list({}, AbortSignal.timeout(10_000))
  const objects: T[] = []
  // The items of a list response have no `kind`.
  for await (const object of page.items) objects.push({ ...object, kind: resource.kind })
  return objects
}
