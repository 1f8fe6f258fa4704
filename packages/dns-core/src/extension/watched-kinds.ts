// Validates the `watch` option of a custom DNS plugin, which lists the Kubernetes kinds that the plugin reads, such as
// `['ConfigMap']`. Each kind is resolved to an API resource: its group, versions and plural.

import { parseSelector, snapshotKinds } from '@kubewire/kube-model'
import { gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import { dnsLabelProblem, expectSynchronous } from '@kubewire/kube-model/internal'
import type { WatchedResource } from '../kube/cluster-view.ts'

/**
 * A kind to watch: either its name, such as `ConfigMap`, or an object that adds a namespace or selector. In the object,
 * `trim` removes unneeded fields from each object before it is stored, and `onlyFor: { kind, when }` runs the watch
 * only while some object of another watched kind satisfies `when`.
 */
export type PluginWatch =
  | string
  | ({
      readonly kind: string
      /** The default is all namespaces. */
      readonly namespace?: string
      readonly labelSelector?: string
      /** For a custom resource, such as `example.org/v1`. */
      readonly apiVersion?: string
      /** For a custom resource: its name in API paths. */
      readonly plural?: string
    } & Pick<WatchedResource, 'trim' | 'onlyFor'>)

/** The kinds that can be watched by name alone, with their API groups. `''` is the core group. */
const apiGroups: { readonly [kind: string]: string } = {
  ConfigMap: '',
  Namespace: '',
  Node: '',
  Pod: '',
  Secret: '',
  Service: '',
  EndpointSlice: 'discovery.k8s.io',
  Ingress: 'networking.k8s.io',
  IngressClass: 'networking.k8s.io',
  Gateway: gatewayGroup,
  GatewayClass: gatewayGroup,
  GRPCRoute: gatewayGroup,
  HTTPRoute: gatewayGroup,
  TLSRoute: gatewayGroup,
}
const clusterScoped: readonly string[] = ['Namespace', 'Node', 'IngressClass', 'GatewayClass']
/** The versions to try, in order, if the cluster does not serve `v1`. */
const olderVersions: { readonly [kind: string]: readonly string[] } = {
  Gateway: ['v1beta1'],
  HTTPRoute: ['v1beta1'],
  TLSRoute: ['v1alpha3', 'v1alpha2'],
}

/**
 * Resolves each entry of `watch` to an API resource.
 *
 * @throws Error if a kind is unknown or repeated, or its namespace or selector is invalid
 */
export function resourcesOf(watches: readonly PluginWatch[]): readonly WatchedResource[] {
  if (!Array.isArray(watches)) throw new Error("expected watch to be a list of kinds, such as ['ConfigMap']")
  const resources = watches.map(resourceOf)
  const seenKinds = new Set<string>()
  for (const { kind } of resources) {
    if (seenKinds.has(kind)) throw new Error(`expected each kind once in watch, got ${kind} twice`)
    seenKinds.add(kind)
  }
  return resources
}

/**
 * Returns the unsupported keys in `watch`, such as `fieldSelector`. They are ignored, so the plugin may get more
 * objects than its author expects.
 */
export function unknownWatchKeys(watches: readonly PluginWatch[]): readonly string[] {
  const known = ['kind', 'namespace', 'labelSelector', 'apiVersion', 'plural', 'trim', 'onlyFor']
  return watches
    .flatMap((watch) => (typeof watch === 'string' ? [] : Object.keys(watch)))
    .filter((key) => !known.includes(key))
}

/**
 * Returns the camel-case plural of a kind, such as `configMaps`. A `ClusterSnapshot`, which holds a cluster's objects,
 * lists them under that name. Returns `undefined` if the kind and group are not in `apiGroups`.
 */
export function collectionNameOf({ kind, group }: Pick<WatchedResource, 'kind' | 'group'>): string | undefined {
  const names: { readonly [kind: string]: string } = { ...snapshotKinds, ...gatewayKinds }
  return apiGroups[kind] === group ? names[kind] : undefined
}

function resourceOf(watch: PluginWatch): WatchedResource {
  const entry: Exclude<PluginWatch, string> = typeof watch === 'string' ? { kind: watch } : watch
  const { kind, labelSelector = '', apiVersion, plural, trim, onlyFor } = entry
  // A plugin in plain JavaScript may pass `null` for all namespaces.
  const namespace = entry.namespace ?? ''
  if (labelSelector !== '' && parseSelector(labelSelector) === undefined)
    throw new Error(`expected a label selector, got ${JSON.stringify(labelSelector)}`)
  if (namespace !== '' && dnsLabelProblem(namespace) !== undefined)
    throw new Error(`expected the name of one namespace, got ${JSON.stringify(namespace)}`)
  if (namespace !== '' && clusterScoped.includes(kind)) throw new Error(`a ${kind} has no namespace`)
  const scope = {
    kind,
    namespace,
    labelSelector,
    ...(trim && { trim: synchronousTrim(trim) }),
    ...(onlyFor && { onlyFor }),
  }
  if (apiVersion !== undefined && plural !== undefined) {
    // Reversed because the group is optional: `v1` has only a version.
    const [version = '', group = ''] = apiVersion.split('/').reverse()
    return { ...scope, group, versions: [version], plural }
  }
  const group = Object.hasOwn(apiGroups, kind) ? apiGroups[kind] : undefined
  if (group === undefined) {
    const known = Object.keys(apiGroups).join(', ')
    throw new Error(`expected one of ${known}, or { apiVersion, kind, plural }, got ${JSON.stringify(kind)}`)
  }
  // API paths use the plural in lower case: `configMaps` becomes `configmaps`.
  const collectionName = collectionNameOf({ kind, group }) ?? ''
  return { ...scope, group, versions: ['v1', ...(olderVersions[kind] ?? [])], plural: collectionName.toLowerCase() }
}

type Trim = NonNullable<WatchedResource['trim']>

/** An object is skipped if `apply` throws, so an `async` function, which fails for all of them, is rejected at once. */
function synchronousTrim(trim: Trim): Trim {
  if (trim.apply?.constructor.name === 'AsyncFunction')
    throw new Error('trim.apply returns a promise, but must be synchronous')
  return { id: trim.id, apply: (object) => expectSynchronous(trim.apply(object), 'trim.apply') }
}
