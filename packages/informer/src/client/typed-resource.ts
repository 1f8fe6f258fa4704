// The entry point `@kubewire/informer/typed`. It lets an informer deliver instances of the model classes of
// @kubernetes/client-node, such as `V1Pod`, instead of plain JSON. A `Resource` describes the kind that an informer
// watches, and how each received object is converted.

import * as clientNode from '@kubernetes/client-node'
import type { KubeObject } from '@kubewire/kube-model'
import { defineResource, type Resource, transformed } from '../api/resource.ts'
import { clientNodeExports, isModel, type ModelClass, toModel } from './model-from-json.ts'

/**
 * Returns the `Resource` of a built-in kind, whose objects are instances of client-node's model class and can be passed
 * to its API clients. Timestamps are `Date`s, and fields that the model lacks are dropped. Call it once for each kind,
 * because an informer factory shares an informer only between callers that pass the same `Resource` object.
 *
 * If `model` comes from another installed copy of client-node, nested objects are still built with the classes of this
 * package's copy. Nested fields that those classes lack are then kept as JSON instead of being dropped.
 *
 * @throws Error when `model` is not a kind of that API version
 * @example
 * ```ts
 * import { V1Deployment } from '@kubernetes/client-node'
 * import { createInformer } from '@kubewire/informer'
 * import { connectCluster } from '@kubewire/informer/connect'
 * import { typedResource } from '@kubewire/informer/typed'
 *
 * const cluster = await connectCluster()
 * const deployments = createInformer(cluster.source(typedResource(V1Deployment, 'apps/v1'))).start()
 * deployments.events$.subscribe(({ object }) => console.log(object.metadata?.creationTimestamp?.getFullYear()))
 * ```
 */
export function typedResource<T extends clientNode.KubernetesObject>(
  model: new () => T,
  apiVersion: string,
): Resource<T>
/**
 * Returns the `Resource` of a custom resource. Its `metadata` becomes client-node's `V1ObjectMeta`; the other fields
 * stay plain JSON and are not validated.
 */
export function typedResource<T extends clientNode.KubernetesObject>(custom: {
  readonly apiVersion: string
  readonly kind: string
  readonly plural: string
  /** Set this to false for a cluster-scoped resource. Defaults to true. */
  readonly isNamespaced?: boolean
}): Resource<T>
export function typedResource(
  modelOrCustom: (new () => KubeObject) | { apiVersion: string; kind: string; plural: string; isNamespaced?: boolean },
  apiVersion = '',
): Resource<KubeObject> {
  if (typeof modelOrCustom === 'function') return typedBuiltInResource(modelOrCustom, apiVersion)
  const { kind, plural, isNamespaced = true } = modelOrCustom
  const resource = defineResource({ ...splitApiVersion(modelOrCustom.apiVersion), kind, plural, isNamespaced })
  return transformed(resource, (object) => ({
    ...object,
    metadata: toModel(clientNode.V1ObjectMeta, object.metadata ?? {}),
  }))
}

function typedBuiltInResource(model: new () => KubeObject, apiVersion: string): Resource<KubeObject> {
  if (!isModel(model)) throw new Error('expected a class of @kubernetes/client-node, such as V1Deployment')
  // If the class is not from this package's copy of client-node, the nested objects are still built from that copy. Its
  // models may lack fields that the caller's version has, so unknown fields are kept.
  const keepsUnknownFields = ![...clientNodeExports.values()].includes(model)
  return transformed(deriveBuiltInResource(model, apiVersion), (object) => toModel(model, object, keepsUnknownFields))
}

/**
 * Derives the resource of a model class. The methods of client-node's API classes, such as
 * `AppsV1Api.listNamespacedDeployment`, show which kinds a group has and whether they are namespaced.
 */
function deriveBuiltInResource(model: ModelClass<unknown>, apiVersion: string): Resource<KubeObject> {
  const { group, version } = splitApiVersion(apiVersion)
  // Prefer the export's name, because a bundler may rename the class. `model.name` covers a class from another copy of
  // client-node, to which Rollup appends a suffix such as `$1`.
  const modelName = [...clientNodeExports].find(([, value]) => value === model)?.[0] ?? model.name.replace(/\$\d+$/, '')
  // `V1beta1Foo` gives `V1beta1` and `Foo`.
  const [, modelVersion, kind = ''] = /(V\d+(?:(?:alpha|beta)\d+)?)(\w+)$/.exec(modelName) ?? []
  const api = clientNodeExports.get(apiClassName(group, version))
  const apiHasMethod = (method: string): boolean => typeof api === 'function' && method in api.prototype
  const isNamespaced = apiHasMethod(`listNamespaced${kind}`)
  const isListable = isNamespaced || apiHasMethod(`list${kind}`)
  if (!isBuiltInGroup(group) || !isListable || modelVersion?.toLowerCase() !== version)
    throw new Error(`expected the apiVersion of ${modelName}, as in its manifests, got ${JSON.stringify(apiVersion)}`)
  return defineResource({ group, version, kind, plural: pluralOf(kind), isNamespaced })
}

/** Returns the name of client-node's API class: `networking.k8s.io` and `v1` give `NetworkingV1Api`. */
function apiClassName(group: string, version: string): string {
  const parts = [...(group || 'core').replace(/\.k8s\.io$/, '').split('.'), version, 'api']
  return parts.map((part) => part.charAt(0).toUpperCase() + part.slice(1)).join('')
}

/**
 * A built-in group is either one of these five or ends in `.k8s.io`. This rejects a misspelling such as `networking`,
 * for which `apiClassName` would give a valid class name.
 */
function isBuiltInGroup(group: string): boolean {
  return ['', 'apps', 'autoscaling', 'batch', 'policy'].includes(group) || group.endsWith('.k8s.io')
}

/** Splits `apps/v1` into its group and version. A bare version such as `v1` has the core group, `''`. */
function splitApiVersion(apiVersion: string): { readonly group: string; readonly version: string } {
  const parts = apiVersion.split('/')
  return { group: parts.at(-2) ?? '', version: parts.at(-1) ?? '' }
}

function pluralOf(kind: string): string {
  if (kind === 'Endpoints') return 'endpoints'
  const name = kind.toLowerCase()
  if (name.endsWith('y')) return `${name.slice(0, -1)}ies`
  return name.endsWith('s') ? `${name}es` : `${name}s`
}
