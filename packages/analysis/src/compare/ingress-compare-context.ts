// What `kubewire ingress compare` knows about the objects and the running ingress-nginx when it explains a difference.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import { isCanary as isCanaryIngress } from '@kubewire/nginx-gen/internal'
import type { InferredController } from '../cluster/controllers.ts'
import type { Input } from '../input/input.ts'
import type { VersionChange } from '../versions/version-changes.ts'

/** Kubewire's view of the input. Its `translation` has the model built from the objects, and their problems. */
export interface IngressCompareContext extends InferredController {
  readonly input: Input
  /** The changes since the running ingress-nginx version, each with the Ingresses that it affects. */
  readonly versionChanges: ReadonlyMap<VersionChange, readonly string[]>
}

// Links to the manual's lists of intended differences.
export const stricterLink = 'docs/compat/ingress-nginx.md#stricter'
export const improvementsLink = 'docs/compat/ingress-nginx.md#improvements'

export function isCanary(ingress: ObjectRef | undefined, { snapshot, translation }: InferredController): boolean {
  const object = ingress && snapshot.ingresses.get(ingress.name, ingress.namespace)
  return isCanaryIngress(object, translation.value.options.annotationsPrefix)
}

/**
 * Returns the changes since the running ingress-nginx version that affect this Ingress. A change's `setting` is the key
 * and value that keep the old behaviour. `strict-validate-path-type` is omitted, because it affects only the admission
 * webhook and no response.
 */
export function changesAffecting(
  ingress: ObjectRef | undefined,
  versionChanges: IngressCompareContext['versionChanges'],
): readonly VersionChange[] {
  if (ingress === undefined) return []
  return [...versionChanges]
    .filter(([, affected]) => affected.includes(printRef(ingress)))
    .map(([change]) => change)
    .filter(({ setting }) => setting?.[0] !== 'strict-validate-path-type')
}
