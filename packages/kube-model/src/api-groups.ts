// Distinguishes built-in Kubernetes kinds from custom resources with the same kind, such as Knative's Service and
// Ingress. Used when reading manifests and building snapshots.

import { nearestWord } from './nearest-word.ts'
import { type KubeObject, keyOf } from './objects/meta.ts'
import { withDefaultNamespace } from './objects/scope.ts'

/** The current apiVersion of each built-in kind that this project analyses. */
export const builtInApiVersions: ReadonlyMap<string, string> = invertKindTable({
  v1: 'ConfigMap Endpoints Namespace Node Pod ReplicationController Secret Service',
  'apps/v1': 'DaemonSet Deployment ReplicaSet StatefulSet',
  'batch/v1': 'CronJob Job',
  'discovery.k8s.io/v1': 'EndpointSlice',
  'networking.k8s.io/v1': 'Ingress IngressClass NetworkPolicy ServiceCIDR',
})

/** The current apiVersions of the built-in kinds, and of ServiceImport of the Multi-Cluster Services API. */
const apiVersionByKind = new Map([...builtInApiVersions, ['ServiceImport', 'multicluster.x-k8s.io/v1alpha1']])

/**
 * Reports whether an object is a custom resource that only shares its kind with a built-in one. A removed or misspelt
 * Kubernetes API group does not count as a custom group.
 */
export function isCustomWithBuiltInKind({ apiVersion, kind = '' }: KubeObject): boolean {
  const currentVersion = apiVersionByKind.get(kind)
  if (currentVersion === undefined) return false
  if (typeof apiVersion !== 'string' || apiVersion === currentVersion) return false
  const group = groupOf(apiVersion)
  const expectedGroup = groupOf(currentVersion)
  // Kubernetes SIG projects define custom resources under `x-k8s.io`, so another group there is not taken for a typo.
  if (group.endsWith('.x-k8s.io')) return group !== expectedGroup
  // A custom resource's group must be a domain name that Kubernetes has not reserved.
  const isDomainName = /^[a-z0-9-]+(?:\.[a-z0-9-]+)+$/.test(group)
  const isReserved = /(?:^|\.)(?:k8s|kubernetes)\.io$/.test(group)
  return isDomainName && !isReserved && !isTypoOf(group, expectedGroup)
}

/**
 * Reports whether a group is within two edits of the expected one, or consists only of its dot-separated labels, as
 * `networking.io` does for `networking.k8s.io`.
 */
function isTypoOf(group: string, expectedGroup: string): boolean {
  if (nearestWord(group, [expectedGroup]) !== undefined) return true
  const expectedLabels = expectedGroup.split('.')
  return group.split('.').every((label) => expectedLabels.includes(label))
}

/**
 * Returns a key that identifies an object by group, kind, namespace and name. The group of a kind in `apiVersionByKind`
 * is left empty unless it is a custom resource, so that such an object has the same key with or without `apiVersion`.
 */
export function objectIdentityKey(object: KubeObject): string {
  const { apiVersion, kind = '' } = object
  const isBuiltIn = apiVersionByKind.has(kind) && !isCustomWithBuiltInKind(object)
  return `${isBuiltIn ? '' : groupOf(String(apiVersion))} ${kind} ${keyOf(withDefaultNamespace(object))}`
}

/** Returns the group of an apiVersion: `apps` for `apps/v1`, and an empty string for `v1`. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

/** Inverts a table of space-separated kinds: `{ v1: 'Pod Node' }` gives a map from `Pod` and `Node` to `v1`. */
export function invertKindTable(table: { readonly [value: string]: string }): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(table).flatMap(([value, kinds]) => kinds.split(' ').map((kind) => [kind, value] as const)),
  )
}
