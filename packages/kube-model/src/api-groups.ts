// Tells Kubernetes' own kinds from the custom kinds of the same name, such as a Service or an Ingress of Knative.

import { nearestWord } from './nearest-word.ts'
import { type KubeObject, keyOf } from './objects/meta.ts'
import { withDefaultNamespace } from './objects/scope.ts'

/** The current apiVersion of each built-in kind that is analysed. */
export const builtInVersions: ReadonlyMap<string, string> = byKind({
  v1: 'ConfigMap Endpoints Namespace Node Pod ReplicationController Secret Service',
  'apps/v1': 'DaemonSet Deployment ReplicaSet StatefulSet',
  'batch/v1': 'CronJob Job',
  'discovery.k8s.io/v1': 'EndpointSlice',
  'networking.k8s.io/v1': 'Ingress IngressClass NetworkPolicy ServiceCIDR',
})

const ownVersions = new Map([...builtInVersions, ['ServiceImport', 'multicluster.x-k8s.io/v1alpha1']])

/** Whether a custom resource is named like a built-in kind. A removed or misspelt group of Kubernetes is not another. */
export function isOtherGroup({ apiVersion, kind = '' }: KubeObject): boolean {
  const current = ownVersions.get(kind)
  if (current === undefined || apiVersion === current || typeof apiVersion !== 'string') return false
  const [group, own] = [groupOf(apiVersion), groupOf(current)]
  if (group.endsWith('.x-k8s.io')) return group !== own
  // The group of a custom resource is a domain name, and these two domains are reserved.
  if (!/^[a-z0-9-]+(?:\.[a-z0-9-]+)+$/.test(group) || /(?:^|\.)(?:k8s|kubernetes)\.io$/.test(group)) return false
  return nearestWord(group, [own]) === undefined && !group.split('.').every((label) => own.split('.').includes(label))
}

/** Group, kind, namespace and name as one text. A built-in kind has the same one with and without its `apiVersion`. */
export function identityOf(object: KubeObject): string {
  const { apiVersion, kind = '' } = object
  const isBuiltIn = ownVersions.has(kind) && !isOtherGroup(object)
  return `${isBuiltIn ? '' : groupOf(String(apiVersion))} ${kind} ${keyOf(withDefaultNamespace(object))}`
}

/** Empty for `v1`. */
export function groupOf(apiVersion: string): string {
  return apiVersion.slice(0, Math.max(0, apiVersion.indexOf('/')))
}

/** A table whose entries list kinds, turned round. */
export function byKind(table: { readonly [value: string]: string }): ReadonlyMap<string, string> {
  return new Map(
    Object.entries(table).flatMap(([value, kinds]) => kinds.split(' ').map((kind) => [kind, value] as const)),
  )
}
