// Discovers the custom resources that a cluster serves, for read-cluster.ts: third-party policies and routes, and
// Gateway API. It also lists the Gateway API objects.

import { gatewayRoutesOf } from '@kubewire/analysis/internal'
import { type Cluster, type Resource, WatchError } from '@kubewire/informer'
import { discoverGatewayKinds } from '@kubewire/informer/internal'
import { ConfigMaps, EndpointSlices, gatewayResource, Services } from '@kubewire/informer/resources'
import type { KubeObject } from '@kubewire/kube-model'
import { snapshotOf } from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKinds, routeServices } from '@kubewire/kube-model/gateway'
import { type ClusterReadContext, listWherePermitted, thirdPartyKinds } from './list-kind.ts'

/** Discovers which third-party policy and routing kinds the cluster serves, each at the first version that has it. */
export async function discoverThirdPartyKinds(cluster: Cluster): Promise<readonly Resource<KubeObject>[]> {
  type Groups = {
    readonly groups?: readonly { readonly name: string; readonly versions?: readonly { readonly version: string }[] }[]
  }
  const { groups = [] } = await cluster.request<Groups>({ method: 'GET', path: '/apis' })
  const servedKinds: Resource<KubeObject>[] = []
  for (const { name, versions = [] } of groups) {
    const undiscoveredKinds = new Set(thirdPartyKinds.filter(({ group }) => group === name))
    if (undiscoveredKinds.size === 0) continue
    for (const { version } of versions) {
      const { resources: served = [] } = await cluster.request<{
        readonly resources?: readonly { readonly name: string }[]
      }>({ method: 'GET', path: `/apis/${name}/${version}` })
      for (const kind of undiscoveredKinds) {
        if (!served.some((resource) => resource.name === kind.plural)) continue
        undiscoveredKinds.delete(kind)
        servedKinds.push({ ...kind, version })
      }
    }
  }
  return servedKinds
}

/**
 * Lists the Gateway API objects. With `-n`, routes and ListenerSets may refer to other namespaces. In those, it also
 * lists the Services, EndpointSlices, ConfigMaps, and all Gateway API kinds except routes.
 */
export async function listGatewayApi(readContext: ClusterReadContext): Promise<readonly KubeObject[]> {
  const { cluster, values, output, listedNamespacesByKind } = readContext
  const kinds = await discoverGatewayKinds(cluster).catch((error: unknown) => {
    if (!(error instanceof WatchError) || error.status?.code !== 403) throw error
    output.writeStderr('no permission to discover Gateway API resources; continuing without them\n')
    for (const kind of Object.keys(gatewayKinds)) listedNamespacesByKind[kind] = []
    return []
  })
  const served = [...kinds].map(([kind, version]) => gatewayResource(kind, version))
  const objects: KubeObject[] = []
  for (const resource of served) objects.push(...(await listWherePermitted(readContext, resource)))
  if (values.namespace === '') return objects
  const crossNamespaceKinds = [
    Services,
    EndpointSlices,
    ConfigMaps,
    ...served.filter(({ kind, isNamespaced }) => isNamespaced && !kind.endsWith('Route')),
  ]
  for (const namespace of referencedNamespaces(objects)) {
    if (namespace === values.namespace) continue
    for (const resource of crossNamespaceKinds)
      objects.push(...(await listWherePermitted({ ...readContext, values: { ...values, namespace } }, resource)))
  }
  return objects
}

/** Returns the namespaces that routes name for their parents and backends, and ListenerSets for their Gateways. */
function referencedNamespaces(objects: readonly KubeObject[]): ReadonlySet<string> {
  const snapshot = snapshotOf(objects)
  const routeRefs = gatewayRoutesOf(snapshot).flatMap((route) => [
    ...(route.spec?.parentRefs ?? []),
    ...routeServices(route),
  ])
  const listenerSets = [...((snapshot as GatewaySnapshot).listenerSets ?? [])]
  const gatewayRefs = listenerSets.flatMap(({ spec }) => spec?.parentRef ?? [])
  return new Set([...routeRefs, ...gatewayRefs].flatMap((reference) => reference.namespace ?? []))
}
