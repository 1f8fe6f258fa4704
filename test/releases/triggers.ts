// For each kind in corrected-results.ts, an object without what triggers it. `undefined` removes the object.

import { type Fields, namespaceOf, withEdited, withoutEntries } from './fields.ts'

/** Removes the annotations, classes and parameters that may say on which network a load balancer is. */
export function withoutScopeSettings(object: Fields): Fields | undefined {
  if (object['kind'] === 'IngressClassParams') return undefined
  const isScope = (key: string): boolean => /internal|private|public|scheme$|-type$|network$|funnel$/.test(key)
  const plain = ['metadata.annotations', 'spec.infrastructure.annotations'].reduce(
    (edited, path) => withoutEntries(edited, path, isScope),
    object,
  )
  return withoutEntries(plain, 'spec', (key) => key === 'loadBalancerClass')
}

/** Removes custom resources, the annotations of Services and ALBs, and the settings of nginx that may undo a denial. */
export function withoutUnknowns(object: Fields): Fields | undefined {
  if (/^(?!\S*\.k8s\.io\/)\S*\.\S*\//.test(String(object['apiVersion']))) return undefined
  const mayUndo = (key: string): boolean =>
    /^alb\.|auth-(?:cache-key|method|proxy-set-headers)$|custom-http-errors$|(?:http|main|stream)-snippet$/.test(key)
  const annotated = withoutEntries(
    object,
    'metadata.annotations',
    (key) => object['kind'] === 'Service' || mayUndo(key),
  )
  return withoutEntries(annotated, 'data', mayUndo)
}

/** Removes the annotations and keys that have a placeholder, and the NetworkPolicies. */
export function withoutPlaceholders(object: Fields): Fields | undefined {
  const hasPlaceholder = (_: string, value: unknown): boolean => /\$[{(A-Z]|\{\{|<[A-Z]/.test(JSON.stringify(value))
  if (object['kind'] === 'NetworkPolicy' && hasPlaceholder('', object)) return undefined
  return withoutEntries(withoutEntries(object, 'metadata.annotations', hasPlaceholder), 'data', hasPlaceholder)
}

export function withoutServiceLabels(object: Fields): Fields {
  return object['kind'] === 'Service' ? withoutEntries(object, 'metadata', (key) => key === 'labels') : object
}

export function withoutZeroReplicas(object: Fields): Fields {
  return withoutEntries(object, 'spec', (key, value) => key === 'replicas' && value === 0)
}

export function withoutMissingNamespace(object: Fields): Fields {
  if (!/^(?:Service|Ingress|\w+Route)$/.test(String(object['kind']))) return object
  return withEdited(object, 'metadata', (metadata) => ({ ...metadata, namespace: namespaceOf(object) }))
}
