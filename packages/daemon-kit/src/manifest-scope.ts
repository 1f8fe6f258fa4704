// Selects the manifest objects that a list or watch covers, by resource, namespace, labels and fields. Objects are
// matched to a resource by kind and API group; the version is ignored except in the core group.

import type { Resource, Scope } from '@kubewire/informer'
import { type KubeObject, matchesSelector, type Selector } from '@kubewire/kube-model'

/** Matches one term of a field selector: `a.b.c=x`, `a.b.c==x` or `a.b.c!=x`. */
export const fieldSelectorTerm: RegExp = /^([^=!]+)(==|=|!=)(.*)$/

/** Returns a test for whether an object belongs to the resource and matches the scope's namespace and selectors. */
export function scopeFilter<T extends KubeObject>(
  resource: Resource<T>,
  scope: Scope,
  labels: Selector,
  fields: readonly string[],
): (object: KubeObject) => boolean {
  // The core group has no prefix: its `apiVersion` is just the version.
  const apiVersionPrefix = resource.group === '' ? resource.version : `${resource.group}/`
  return (object) =>
    object.kind === resource.kind &&
    (object.apiVersion ?? '').startsWith(apiVersionPrefix) &&
    (scope.namespace === undefined || object.metadata?.namespace === scope.namespace) &&
    matchesSelector(labels, object.metadata?.labels) &&
    fields.every((field) => matchesField(field, object))
}

/** Evaluates one `fieldSelectorTerm`. Any path to a string or a number is supported. */
function matchesField(field: string, object: KubeObject): boolean {
  const [, path = '', operator, expectedValue] = fieldSelectorTerm.exec(field) ?? []
  let fieldValue: unknown = object
  for (const key of path.split('.')) fieldValue = (fieldValue as { [key: string]: unknown } | undefined)?.[key]
  const isEqual = String(fieldValue ?? '') === expectedValue
  return operator === '!=' ? !isEqual : isEqual
}
