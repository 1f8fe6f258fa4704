// Finds the `involvedObject` for a Kubernetes Event about a problem or a rejected configuration.

import type { KubeObject, ObjectRef } from '@kubewire/kube-model'
import { gatewayGroup, gatewayKinds } from '@kubewire/kube-model/gateway'
import type { Pipeline } from '@kubewire/nginx-gen/internal'

/** Maps a kind to the property of the cluster snapshot that contains the objects of that kind. */
const collectionByKind = new Map(
  Object.entries({ Ingress: 'ingresses', Service: 'services', ...gatewayKinds } as const),
)

/**
 * Returns the referenced object from `view`, the controller's cache of the cluster. The Event needs the object's UID,
 * because `kubectl describe` finds Events by it. Returns a stub without a UID if the object is not cached, or is not an
 * Ingress, a Service or a Gateway API object.
 */
export function findInvolvedObject({ kind, namespace, name }: ObjectRef, { view }: Pick<Pipeline, 'view'>): KubeObject {
  const collection = collectionByKind.get(kind)
  const cached = collection && view.snapshot()[collection]?.get(name, namespace)
  if (cached !== undefined) return cached
  return {
    apiVersion: apiVersionOf(kind),
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
  }
}

function apiVersionOf(kind: string): string {
  if (Object.hasOwn(gatewayKinds, kind)) return `${gatewayGroup}/v1`
  return kind === 'Ingress' ? 'networking.k8s.io/v1' : 'v1'
}
