// Lists the objects that decide who gets through an Ingress, route or Gateway. It may be invalid, so it is not decoded.

import type { KubeObject, ObjectRef } from '@kubewire/kube-model'
import { valuesAt } from './values-at.ts'

const referencePaths = [
  'parentRefs',
  'rules.filters.extensionRef',
  'rules.backendRefs.filters.extensionRef',
  'infrastructure.parametersRef',
  'parametersRef',
]

/**
 * Returns an object's parents, its settings, and the Secrets of its login. A ConfigMap may name such Secrets too. A
 * namespace that is not given is empty.
 */
export function listNamedObjects(object: KubeObject): readonly ObjectRef[] {
  const ownNamespace = String(object.metadata?.namespace ?? '')
  const inSpec = referencePaths
    .flatMap((path) => valuesAt(object, `spec.${path}`))
    .map((ref): ObjectRef => {
      const read = (key: string, fallback: string): string => String(valuesAt(ref, key)[0] || fallback)
      return { kind: read('kind', 'Gateway'), namespace: read('namespace', ownNamespace), name: read('name', '') }
    })
  const secrets = valuesAt(object, object.kind === 'ConfigMap' ? 'data' : 'metadata.annotations')
    .flatMap((settings) => Object.entries(settings ?? {}))
    .filter(([key]) => /(?:^|\/)auth(?:-tls)?-secret$/.test(key))
    .map(([, value]): ObjectRef => {
      const [name = '', namespace = ownNamespace] = String(value).trim().split('/').reverse()
      return { kind: 'Secret', namespace, name }
    })
  return [...inSpec, ...secrets]
}
