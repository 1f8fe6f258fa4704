// The objects of a running cluster, as the current user may see them: `--context`, `--kubeconfig`, and of one namespace
// with `-n`, because a user may be allowed no more. Labels are selected afterwards (select-input.ts): what is selected
// refers to what is not.

import { missingSecrets, routesOf, type SecretName } from '@kubewire/analysis/internal'
import { connectCluster } from '@kubewire/daemon-kit'
import { type Cluster, discoverGatewayKinds, type Resource, resourcePath, WatchError } from '@kubewire/informer'
import {
  ConfigMaps,
  EndpointSlices,
  gatewayResource,
  IngressClasses,
  Ingresses,
  Namespaces,
  Nodes,
  Pods,
  Secrets,
  Services,
} from '@kubewire/informer/resources'
import type { KubeObject } from '@kubewire/kube-model'
import { snapshotOf } from '@kubewire/kube-model'
import { type GatewaySnapshot, routeServices } from '@kubewire/kube-model/gateway'
import { ClusterError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import type { ClusterValues } from './cluster-flags.ts'

/**
 * Lists every kind that generators read. A kind that the user may not list is said and left out.
 *
 * @param planned - objects about to be applied; the Secrets that they reference are read too
 * @throws ClusterError when there is no such cluster or it does not answer
 */
export async function readCluster(
  values: ClusterValues,
  output: Output,
  planned: readonly KubeObject[] = [],
): Promise<readonly KubeObject[]> {
  let cluster: Cluster | undefined
  try {
    cluster = await connectCluster({
      ...(values.kubeconfig === '' ? {} : { kubeconfig: values.kubeconfig }),
      ...(values.context === '' ? {} : { context: values.context }),
    })
    const objects: KubeObject[] = []
    for (const resource of resources) objects.push(...(await listAll(cluster, resource, values, output)))
    objects.push(...(await listGatewayApi(cluster, values, output)))
    const referrers = [...objects, ...planned.filter(({ kind }) => kind !== 'Secret')]
    for (const name of missingSecrets(referrers)) objects.push(...(await getSecret(cluster, name, output)))
    return objects
  } catch (error) {
    if (error instanceof WatchError) throw new ClusterError(error.message, { cause: error })
    throw error
  } finally {
    await cluster?.close()
  }
}

const resources: readonly Resource<KubeObject>[] = [
  Namespaces,
  Nodes,
  Services,
  EndpointSlices,
  Pods,
  ConfigMaps,
  IngressClasses,
  Ingresses,
  Secrets,
]

/** With a namespace, also what its routes need from others: their Gateways, backends and grants. */
async function listGatewayApi(cluster: Cluster, values: ClusterValues, output: Output): Promise<readonly KubeObject[]> {
  const kinds = await discoverGatewayKinds(cluster).catch((error: unknown) => {
    if (error instanceof WatchError && error.status?.code === 403) return []
    throw error
  })
  const served = [...kinds].map(([kind, version]) => gatewayResource(kind, version))
  const objects: KubeObject[] = []
  for (const resource of served) objects.push(...(await listAll(cluster, resource, values, output)))
  if (values.namespace === '') return objects
  const named = routesOf(snapshotOf(objects)).flatMap((route) => [
    ...(route.spec?.parentRefs ?? []),
    ...routeServices(route),
  ])
  const parents = [...((snapshotOf(objects) as GatewaySnapshot).listenerSets ?? [])].flatMap(
    ({ spec }) => spec?.parentRef ?? [],
  )
  const needed = [
    Services,
    EndpointSlices,
    ConfigMaps,
    ...served.filter(({ kind, isNamespaced }) => isNamespaced && !kind.endsWith('Route')),
  ]
  for (const namespace of new Set([...named, ...parents].flatMap((one) => one.namespace ?? []))) {
    if (namespace === values.namespace) continue
    for (const resource of needed) objects.push(...(await listAll(cluster, resource, { ...values, namespace }, output)))
  }
  return objects
}

async function listAll(
  cluster: Cluster,
  resource: Resource<KubeObject>,
  values: ClusterValues,
  output: Output,
): Promise<readonly KubeObject[]> {
  const { kind, isNamespaced, plural } = resource
  const source = cluster.source(resource, {
    retries: true,
    ...(isNamespaced && values.namespace !== '' ? { namespace: values.namespace } : {}),
    // Secrets of other types are read by name, and only if something references them.
    ...(kind === 'Secret' ? { fieldSelector: 'type=kubernetes.io/tls' } : {}),
  })
  const objects: KubeObject[] = []
  const signal = AbortSignal.timeout(300_000)
  try {
    let token: string | undefined
    do {
      const page = await source.list({ limit: 500, ...(token === undefined ? {} : { continue: token }) }, signal)
      for await (const object of page.items) objects.push(object)
      output.progress?.(`listing ${plural}: ${objects.length}`)
      token = page.continue
    } while (token !== undefined && token !== '')
  } catch (error) {
    if (!(error instanceof WatchError) || error.status?.code !== 403) throw error
    output.note(`no permission to list ${plural}; continuing without them\n`)
  }
  return objects
}

async function getSecret(cluster: Cluster, secret: SecretName, output: Output): Promise<readonly KubeObject[]> {
  const key = `${secret.namespace}/${secret.name}`
  output.progress?.(`reading Secret ${key}`)
  try {
    return [await cluster.request<KubeObject>({ method: 'GET', path: resourcePath(Secrets, secret) })]
  } catch (error) {
    const code = error instanceof WatchError ? error.status?.code : undefined
    if (code === 403) output.note(`no permission to get Secret ${key}; it is treated as missing, though it may exist\n`)
    else if (code !== 404) throw error
    return []
  }
}
