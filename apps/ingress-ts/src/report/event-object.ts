// Finds the `involvedObject` for a Kubernetes Event about a problem or a rejected configuration.

import type { KubeObject, ObjectRef } from '@kubewire/kube-model'
import { gatewayKinds } from '@kubewire/kube-model/gateway'
import type { Pipeline } from '@kubewire/nginx-gen/internal'

const collectionByKind = new Map(
  Object.entries({ Ingress: 'ingresses', Service: 'services', ...gatewayKinds } as const),
)

/**
 * Returns the cached object, because `kubectl describe` finds Events by UID. If it is not cached, returns a stub
 * without a UID.
 */
export function eventObject({ kind, namespace, name }: ObjectRef, { view }: Pick<Pipeline, 'view'>): KubeObject {
  const collection = collectionByKind.get(kind)
  const cached = collection && view.snapshot()[collection]?.get(name, namespace)
  if (cached !== undefined) return cached
  return {
    apiVersion: kind === 'Ingress' ? 'networking.k8s.io/v1' : 'v1',
    kind,
    metadata: { name, ...(namespace === undefined ? {} : { namespace }) },
  }
}
