// Distinguishes cluster-scoped from namespaced kinds, and applies the default namespace to manifests that omit one.

import type { KubeObject } from './meta.ts'

/** The cluster-scoped kinds that commonly appear in manifests. */
export const clusterScopedKinds: ReadonlySet<string> = new Set([
  'ClusterRole',
  'ClusterRoleBinding',
  'CustomResourceDefinition',
  'GatewayClass',
  'IPAddress',
  'IngressClass',
  'MutatingWebhookConfiguration',
  'Namespace',
  'Node',
  'PersistentVolume',
  'PriorityClass',
  'ServiceCIDR',
  'StorageClass',
  'ValidatingWebhookConfiguration',
])

/**
 * Returns a copy in the namespace `default` if the object has no namespace and its kind is not in `clusterScopedKinds`.
 * Otherwise returns the object itself.
 */
export function withDefaultNamespace<T extends KubeObject>(object: T): T {
  const isComplete = Boolean(object.metadata?.namespace) || clusterScopedKinds.has(object.kind ?? '')
  return isComplete ? object : { ...object, metadata: { ...object.metadata, namespace: 'default' } }
}
