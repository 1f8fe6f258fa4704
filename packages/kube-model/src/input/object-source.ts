// The forms in which a program may hold Kubernetes objects.

import type { AnyObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'

/**
 * Kubernetes objects: one object, a list response of client-node or kubectl, YAML or JSON as text or bytes, the result of
 * `parseManifests`, an informer's `store`, or an array of any of these.
 */
export type ObjectSource =
  | string
  | Uint8Array
  | AnyObject
  | { readonly apiVersion?: string; readonly kind?: string; readonly items: readonly AnyObject[] }
  | { readonly objects: readonly AnyObject[]; readonly problems: readonly Problem[] }
  | Iterable<ObjectSource>
