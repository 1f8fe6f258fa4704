// The objects of a running cluster, as the current user may see them: `--context`, `--kubeconfig`, and of one namespace
// with `-n`, because a user may be allowed no more. Labels are selected afterwards (select-input.ts): what is selected
// refers to what is not.

import { clusterInput, type Input } from '@kubewire/analysis'
import {
  missingSecrets,
  otherPolicyKinds,
  otherRouteKinds,
  routesOf,
  type SecretName,
} from '@kubewire/analysis/internal'
import { connectCluster } from '@kubewire/daemon-kit'
import { clientIdentity } from '@kubewire/daemon-kit/internal'
import { type Cluster, discoverGatewayKinds, type Resource, resourcePath, WatchError } from '@kubewire/informer'
import { readKubeconfig } from '@kubewire/informer/kubeconfig'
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
import { snapshotOf, withDefaultNamespace } from '@kubewire/kube-model'
import { type GatewaySnapshot, gatewayKindOf, routeServices } from '@kubewire/kube-model/gateway'
import { ClusterError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { version } from '../version.ts'
import type { ClusterValues } from './cluster-flags.ts'

/** What is read besides the usual kinds. */
export interface ReadClusterOptions {
  /** Objects about to be applied; the Secrets that they reference are read too. */
  readonly planned?: readonly KubeObject[]
  /** Namespaces to try, besides that of the context, where listing all of them is forbidden. */
  readonly fallback?: readonly string[]
  readonly readsWorkloads?: boolean
}

interface Reading {
  readonly cluster: Cluster
  readonly values: ClusterValues
  readonly output: Output
  readonly fallback: readonly string[]
  readonly partial: { [kind: string]: string[] }
}

/**
 * Lists every kind that is analysed. What the user may not list is reported, and recorded in `partial`.
 *
 * @throws ClusterError when there is no such cluster or it does not answer
 */
export async function readClusterInput(
  values: ClusterValues,
  output: Output,
  options: ReadClusterOptions = {},
): Promise<Input> {
  const { planned = [], fallback = [], readsWorkloads = false } = options
  let cluster: Cluster | undefined
  try {
    const context = values.context === '' ? {} : { context: values.context }
    cluster = await connectCluster({
      ...clientIdentity('kubewire', version, { warn: (text) => output.note(`${text}\n`) }),
      ...(values.kubeconfig === '' ? {} : { kubeconfig: values.kubeconfig }),
      ...context,
    })
    // In a Pod there is no kubeconfig.
    const { namespace = 'default' } = await readKubeconfig({ path: values.kubeconfig, ...context }).catch(() => ({
      namespace: undefined,
    }))
    const reading: Reading = { cluster, values, output, fallback: [...new Set([namespace, ...fallback])], partial: {} }
    const objects: KubeObject[] = []
    const builtIn = [...resources, ...(readsWorkloads ? workloads : [])]
    for (const resource of [...builtIn, ...(await servedKinds(cluster))])
      for (const object of await listAllowed(reading, resource)) objects.push(object)
    for (const object of await listGatewayApi(reading)) objects.push(object)
    const referrers = [...objects, ...planned.filter(({ kind }) => kind !== 'Secret')]
    for (const name of missingSecrets(referrers)) objects.push(...(await getSecret(cluster, name, output)))
    return {
      ...clusterInput(objects),
      namespace,
      wasAskedFor: (object) => wasListed(object, [...builtIn, ...otherKinds], reading),
      ...(Object.keys(reading.partial).length > 0 ? { partial: reading.partial } : {}),
    }
  } catch (error) {
    if (error instanceof WatchError) throw new ClusterError(error.message, { cause: error })
    throw error
  } finally {
    await cluster?.close()
  }
}

function wasListed(
  object: KubeObject,
  kinds: readonly Pick<Resource<KubeObject>, 'group' | 'kind'>[],
  { partial }: Reading,
): boolean {
  const { apiVersion = '', kind = '', metadata } = withDefaultNamespace(object)
  const group = apiVersion.replace(/\/?[^/]*$/, '')
  const isListed = gatewayKindOf(object) !== undefined || kinds.some((one) => one.kind === kind && one.group === group)
  return isListed && (partial[partialKey(group, kind)]?.includes(metadata?.namespace ?? '') ?? true)
}

/** Kinds of other products carry their group, since some share a name with a built-in one. */
function partialKey(group: string, kind: string): string {
  return otherKinds.some((one) => one.group === group) ? `${kind}.${group}` : kind
}

/** The objects alone. */
export async function readCluster(
  values: ClusterValues,
  output: Output,
  planned: readonly KubeObject[] = [],
): Promise<readonly KubeObject[]> {
  return (await readClusterInput(values, output, { planned })).objects
}

const named = (group: string, kind: string, plural: string): Resource<KubeObject> => ({
  group,
  version: 'v1',
  kind,
  plural,
  isNamespaced: true,
})
const workloads = ['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) =>
  named('apps', kind, `${kind.toLowerCase()}s`),
)

const otherKinds = [...otherPolicyKinds, ...otherRouteKinds]

/** The policy and routing kinds of other products that the cluster serves. */
async function servedKinds(cluster: Cluster): Promise<readonly Resource<KubeObject>[]> {
  type Groups = {
    readonly groups?: readonly { readonly name: string; readonly versions?: readonly { readonly version: string }[] }[]
  }
  const { groups = [] } = await cluster.request<Groups>({ method: 'GET', path: '/apis' })
  const found: Resource<KubeObject>[] = []
  for (const { name, versions = [] } of groups) {
    const wanted = new Set(otherKinds.filter(({ group }) => group === name))
    for (const { version } of wanted.size === 0 ? [] : versions) {
      const { resources: served = [] } = await cluster.request<{
        readonly resources?: readonly { readonly name: string }[]
      }>({ method: 'GET', path: `/apis/${name}/${version}` })
      for (const kind of wanted)
        if (served.some((one) => one.name === kind.plural) && wanted.delete(kind)) found.push({ ...kind, version })
    }
  }
  return found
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
  named('networking.k8s.io', 'NetworkPolicy', 'networkpolicies'),
]

/** With a namespace, also what its routes need from others: their Gateways, backends and grants. */
async function listGatewayApi(reading: Reading): Promise<readonly KubeObject[]> {
  const { cluster, values } = reading
  const kinds = await discoverGatewayKinds(cluster).catch((error: unknown) => {
    if (error instanceof WatchError && error.status?.code === 403) return []
    throw error
  })
  const served = [...kinds].map(([kind, version]) => gatewayResource(kind, version))
  const objects: KubeObject[] = []
  for (const resource of served) objects.push(...(await listAllowed(reading, resource)))
  if (values.namespace === '') return objects
  const referenced = routesOf(snapshotOf(objects)).flatMap((route) => [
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
  for (const namespace of new Set([...referenced, ...parents].flatMap((one) => one.namespace ?? []))) {
    if (namespace === values.namespace) continue
    for (const resource of needed)
      objects.push(...(await listAllowed({ ...reading, values: { ...values, namespace } }, resource)))
  }
  return objects
}

/** The objects of the namespace of `-n` or of all; failing that, of the namespaces that the user may read. */
async function listAllowed(reading: Reading, resource: Resource<KubeObject>): Promise<readonly KubeObject[]> {
  const { values, fallback, partial, output } = reading
  const { kind, group, plural, isNamespaced } = resource
  const key = partialKey(group, kind)
  const all = values.namespace === '' || !isNamespaced ? await listAll(reading, resource, '') : undefined
  if (all !== undefined) return all
  const lists: (readonly KubeObject[])[] = []
  const listed = partial[key] ?? []
  partial[key] = listed
  for (const namespace of !isNamespaced ? [] : values.namespace === '' ? fallback : [values.namespace]) {
    const objects = await listAll(reading, resource, namespace)
    if (objects !== undefined) listed.push(namespace)
    lists.push(objects ?? [])
  }
  if (!listed.includes(values.namespace))
    output.note(
      `no permission to list ${plural}${listed.length === 0 ? '' : ` outside ${listed.join(', ')}`}; continuing without them\n`,
    )
  return lists.flat()
}

/** `undefined` if it is forbidden. */
async function listAll(
  { cluster, output }: Reading,
  resource: Resource<KubeObject>,
  namespace: string,
): Promise<readonly KubeObject[] | undefined> {
  const { kind, plural } = resource
  const source = cluster.source(resource, {
    retries: true,
    ...(namespace === '' ? {} : { namespace }),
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
    return undefined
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
