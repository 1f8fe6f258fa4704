// Lists the objects of a running cluster (`--context`, `--kubeconfig`), as far as the user's permissions allow. `-n`
// restricts the list requests, because a user may have access to only one namespace. `-l` is applied later, in
// select-input.ts, because selected objects refer to objects without the labels.

import { clusterInput, type Input } from '@kubewire/analysis'
import {
  gatewayRoutesOf,
  missingSecrets,
  otherPolicyKinds,
  type SecretName,
  vendorRouteKinds,
} from '@kubewire/analysis/internal'
import { connectCluster } from '@kubewire/daemon-kit'
import { apiClientOptions } from '@kubewire/daemon-kit/internal'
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
import { type GatewaySnapshot, gatewayKindOf, gatewayKinds, routeServices } from '@kubewire/kube-model/gateway'
import { ClusterError } from '../exit-code.ts'
import type { Output } from '../output/output.ts'
import { version } from '../version.ts'
import type { ClusterFlagValues } from './cluster-flags.ts'

/** Options that extend what is read. */
export interface ReadClusterOptions {
  /** Objects that are about to be applied. The Secrets that they reference are read too. */
  readonly objectsToApply?: readonly KubeObject[]
  /**
   * The namespaces to list one by one if a cluster-wide list is forbidden. The namespace of the kubeconfig context is
   * always tried too.
   */
  readonly fallbackNamespaces?: readonly string[]
  /** Whether to also list Deployments, StatefulSets and DaemonSets. */
  readonly readsWorkloads?: boolean
}

interface ReadContext {
  readonly cluster: Cluster
  readonly values: ClusterFlagValues
  readonly output: Output
  readonly fallbackNamespaces: readonly string[]
  /**
   * For each kind that was not listed cluster-wide, the namespaces in which it was listed, as in `{ Pod: ['shop'] }`.
   * The key of a third-party kind is `KIND.GROUP`. Filled while reading.
   */
  readonly listedNamespacesByKind: { [kind: string]: string[] }
}

const namespacedResource = (group: string, kind: string, plural: string): Resource<KubeObject> => ({
  group,
  version: 'v1',
  kind,
  plural,
  isNamespaced: true,
})

/** The built-in kinds that are always listed. */
const baseKinds: readonly Resource<KubeObject>[] = [
  Namespaces,
  Nodes,
  Services,
  EndpointSlices,
  Pods,
  ConfigMaps,
  IngressClasses,
  Ingresses,
  Secrets,
  namespacedResource('networking.k8s.io', 'NetworkPolicy', 'networkpolicies'),
]

const workloadKinds = ['Deployment', 'StatefulSet', 'DaemonSet'].map((kind) =>
  namespacedResource('apps', kind, `${kind.toLowerCase()}s`),
)

/** The custom resources, other than Gateway API, that define network policies or routes. */
const thirdPartyKinds = [...otherPolicyKinds, ...vendorRouteKinds]

const allNamespaces = ''

/**
 * Lists the kinds that kubewire analyses. A forbidden list is not an error: the user gets a note, and the result's
 * `partial` maps that kind to the namespaces in which it could be listed. If Gateway API discovery is forbidden, every
 * Gateway API kind counts as listed in no namespace.
 *
 * @throws ClusterError when the cluster is not configured or does not respond
 */
export async function readClusterInput(
  values: ClusterFlagValues,
  output: Output,
  options: ReadClusterOptions = {},
): Promise<Input> {
  const { objectsToApply = [], fallbackNamespaces = [], readsWorkloads = false } = options
  let cluster: Cluster | undefined
  try {
    const contextOption = values.context === '' ? {} : { context: values.context }
    cluster = await connectCluster({
      ...apiClientOptions('kubewire', version, { warn: (text) => output.writeStderr(`${text}\n`) }),
      ...(values.kubeconfig === '' ? {} : { kubeconfig: values.kubeconfig }),
      ...contextOption,
    })
    // Inside a Pod there is no kubeconfig, so a failure to read it is not an error.
    const kubeconfig = await readKubeconfig({ path: values.kubeconfig, ...contextOption }).catch(() => undefined)
    const namespace = kubeconfig?.namespace ?? 'default'
    const readContext: ReadContext = {
      cluster,
      values,
      output,
      fallbackNamespaces: [...new Set([namespace, ...fallbackNamespaces])],
      listedNamespacesByKind: {},
    }
    const objects: KubeObject[] = []
    const builtIn = [...baseKinds, ...(readsWorkloads ? workloadKinds : [])]
    for (const resource of [...builtIn, ...(await discoverThirdPartyKinds(cluster))])
      for (const object of await listWherePermitted(readContext, resource)) objects.push(object)
    for (const object of await listGatewayApi(readContext)) objects.push(object)
    // Only Secrets of type kubernetes.io/tls were listed. Fetch any other referenced Secret by name. A planned Secret
    // is left out of `referrers`, so it does not keep the cluster's current version from being fetched.
    const referrers = [...objects, ...objectsToApply.filter(({ kind }) => kind !== 'Secret')]
    for (const name of missingSecrets(referrers)) objects.push(...(await getSecret(cluster, name, output)))
    return {
      ...clusterInput(objects),
      namespace,
      // Lets a caller tell an object that does not exist from one that was merely not listed.
      wasAskedFor: (object) => wasListed(object, [...builtIn, ...thirdPartyKinds], readContext),
      ...(Object.keys(readContext.listedNamespacesByKind).length > 0
        ? { partial: readContext.listedNamespacesByKind }
        : {}),
    }
  } catch (error) {
    if (error instanceof WatchError) throw new ClusterError(error.message, { cause: error })
    throw error
  } finally {
    await cluster?.close()
  }
}

/** Like `readClusterInput`, but returns only the objects. */
export async function readClusterObjects(
  values: ClusterFlagValues,
  output: Output,
  objectsToApply: readonly KubeObject[] = [],
): Promise<readonly KubeObject[]> {
  return (await readClusterInput(values, output, { objectsToApply })).objects
}

/** Reports whether the list requests covered the object's kind and namespace. */
function wasListed(
  object: KubeObject,
  kinds: readonly Pick<Resource<KubeObject>, 'group' | 'kind'>[],
  { listedNamespacesByKind }: ReadContext,
): boolean {
  const { apiVersion = '', kind = '', metadata } = withDefaultNamespace(object)
  // `apps/v1` gives `apps`, and `v1` gives the empty core group.
  const group = apiVersion.replace(/\/?[^/]*$/, '')
  const isKindListed =
    gatewayKindOf(object) !== undefined || kinds.some((resource) => resource.kind === kind && resource.group === group)
  if (!isKindListed) return false
  const listedNamespaces = listedNamespacesByKind[qualifiedKindName(group, kind)]
  return listedNamespaces === undefined || listedNamespaces.includes(metadata?.namespace ?? '')
}

/**
 * Returns a kind's key in `partial`. Third-party kinds include their API group, because some share a name with a
 * built-in kind.
 */
function qualifiedKindName(group: string, kind: string): string {
  return thirdPartyKinds.some((resource) => resource.group === group) ? `${kind}.${group}` : kind
}

/** Discovers which third-party policy and routing kinds the cluster serves, each at the first version that has it. */
async function discoverThirdPartyKinds(cluster: Cluster): Promise<readonly Resource<KubeObject>[]> {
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
async function listGatewayApi(readContext: ReadContext): Promise<readonly KubeObject[]> {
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

/**
 * Lists a kind in the namespace of `-n`, or else cluster-wide. If a cluster-wide list is forbidden, it tries each
 * fallback namespace. Unless the kind was listed cluster-wide, the namespaces that could be listed are added to
 * `partial`.
 */
async function listWherePermitted(
  readContext: ReadContext,
  resource: Resource<KubeObject>,
): Promise<readonly KubeObject[]> {
  const { values, fallbackNamespaces, listedNamespacesByKind, output } = readContext
  const { kind, group, plural, isNamespaced } = resource
  const key = qualifiedKindName(group, kind)
  const hasNamespaceFlag = values.namespace !== ''
  if (!hasNamespaceFlag || !isNamespaced) {
    const clusterWide = await listAllPages(readContext, resource, allNamespaces)
    if (clusterWide !== undefined) return clusterWide
  }
  const lists: (readonly KubeObject[])[] = []
  const listedNamespaces = listedNamespacesByKind[key] ?? []
  listedNamespacesByKind[key] = listedNamespaces
  const namespaces = hasNamespaceFlag ? [values.namespace] : fallbackNamespaces
  for (const namespace of isNamespaced ? namespaces : []) {
    const objects = await listAllPages(readContext, resource, namespace)
    if (objects !== undefined) listedNamespaces.push(namespace)
    lists.push(objects ?? [])
  }
  // Tell the user that objects may be missing, unless `-n` was given and its namespace could be listed. Without `-n`,
  // `values.namespace` is empty and never matches.
  if (!listedNamespaces.includes(values.namespace)) {
    const exceptions = listedNamespaces.length === 0 ? '' : ` outside ${listedNamespaces.join(', ')}`
    output.writeStderr(`no permission to list ${plural}${exceptions}; continuing without them\n`)
  }
  return lists.flat()
}

/** Lists all pages of a kind in a namespace or `allNamespaces`. Returns `undefined` if the request is forbidden. */
async function listAllPages(
  { cluster, output }: ReadContext,
  resource: Resource<KubeObject>,
  namespace: string,
): Promise<readonly KubeObject[] | undefined> {
  const { kind, plural } = resource
  const source = cluster.source(resource, {
    retries: true,
    ...(namespace === allNamespaces ? {} : { namespace }),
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
      output.showProgress?.(`listing ${plural}: ${objects.length}`)
      token = page.continue
    } while (token !== undefined && token !== '')
  } catch (error) {
    if (!(error instanceof WatchError) || error.status?.code !== 403) throw error
    return undefined
  }
  return objects
}

/** Returns the Secret as a list of one, or an empty list if it does not exist or the user may not read it. */
async function getSecret(cluster: Cluster, secret: SecretName, output: Output): Promise<readonly KubeObject[]> {
  const key = `${secret.namespace}/${secret.name}`
  output.showProgress?.(`reading Secret ${key}`)
  try {
    return [await cluster.request<KubeObject>({ method: 'GET', path: resourcePath(Secrets, secret) })]
  } catch (error) {
    const code = error instanceof WatchError ? error.status?.code : undefined
    if (code === 403)
      output.writeStderr(`no permission to get Secret ${key}; it is treated as missing, though it may exist\n`)
    else if (code !== 404) throw error
    return []
  }
}
