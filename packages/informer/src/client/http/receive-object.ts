// Normalizes a parsed object, so that it has the same shape whether it came from a list or from a watch.

import type { KubeObject } from '@kubewire/kube-model'
import { withoutNulls } from '@kubewire/kube-model/internal'
import type { Resource } from '../../api/resource.ts'

/**
 * Fills in `kind` and `apiVersion`, which the items of built-in lists lack, and drops the nulls that Go writes for
 * empty lists. CRDs, and custom resources outside the `k8s.io` groups, keep their nulls, because null can be a
 * meaningful value there.
 */
export function normalizeObject(raw: KubeObject, { group, version, kind }: Resource<KubeObject>): KubeObject {
  const typed = raw as { kind?: string; apiVersion?: string }
  typed.kind ??= kind
  typed.apiVersion ??= group === '' ? version : `${group}/${version}`
  return keepsNulls(group) ? raw : withoutNulls(raw)
}

function keepsNulls(group: string): boolean {
  if (group === 'apiextensions.k8s.io') return true
  // The group of a custom resource always contains a dot.
  return group.includes('.') && !group.endsWith('.k8s.io')
}
