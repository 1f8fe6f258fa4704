// The type of the objects argument of `generateRules`, `generateNginx` and `createResolver`.

import type { AnyObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'

/**
 * Kubernetes objects in any supported form: one object, a list response from client-node or kubectl, YAML or JSON as
 * text or bytes, the result of `parseManifests`, an informer's `store`, or an array of any of these.
 */
export type ObjectSource =
  | string
  | Uint8Array
  | AnyObject
  | { readonly apiVersion?: string; readonly kind?: string; readonly items: readonly AnyObject[] }
  | { readonly objects: readonly AnyObject[]; readonly problems: readonly Problem[] }
  | Iterable<ObjectSource>
