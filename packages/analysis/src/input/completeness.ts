// Determines whether an input (the objects read from manifest files or a live cluster) has every object of a kind. If
// it does not, a missing object may still exist: files may describe only part of a cluster, and RBAC may hide objects.

import type { Input } from './input.ts'

/**
 * Reports whether the input contains every object of a kind in `namespace`, or in all namespaces if none is given.
 *
 * @param isComplete - whether the user declared that the files describe the whole cluster. Ignored for a live cluster.
 */
export function hasAllOfKind(input: Input, isComplete: boolean, kind: string, namespace?: string): boolean {
  return input.isCluster ? wasListed(input, kind, namespace) : isComplete
}

/**
 * Reports whether a kind could be listed from a live cluster in `namespace`, or in all namespaces if none is given.
 * Returns false for files.
 */
export function wasListed({ isCluster, partial }: Input, kind: string, namespace?: string): boolean {
  if (!isCluster) return false
  // `partial` has only the kinds that could not be listed everywhere, each with the namespaces in which listing
  // succeeded.
  const listedNamespaces = partial?.[kind]
  return listedNamespaces === undefined || (namespace !== undefined && listedNamespaces.includes(namespace))
}
