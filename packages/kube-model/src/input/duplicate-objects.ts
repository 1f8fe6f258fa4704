// Warns about a second, different object with the same name. Used when reading manifests and a generator's input.

import { deepEqual } from '../deep-equal.ts'
import type { ManifestObject } from '../manifest.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { printLine } from './duplicate-keys.ts'

/** One occurrence of an object in the input. `object` is absent if it could not be read. */
interface Definition {
  readonly object?: KubeObject
  readonly item: { readonly positionOf?: ManifestObject['positionOf'] | undefined }
}

/**
 * Returns a warning if two objects with the same kind, namespace and name differ. An unreadable object gets none,
 * because it already has an error.
 */
export function duplicateObjectProblem(
  earlier: Definition,
  later: Definition,
  isLaterUsed: boolean,
): Problem | undefined {
  if (earlier.object === undefined || !later.object?.metadata?.name) return undefined
  // Ignore `apiVersion`, which the items of client-node's lists lack.
  if (deepEqual({ ...earlier.object, apiVersion: '' }, { ...later.object, apiVersion: '' })) return undefined
  const earlierPosition = earlier.item.positionOf?.([])
  const position = later.item.positionOf?.([])
  return {
    code: 'MODEL_DUPLICATE_OBJECT',
    severity: 'warning',
    object: refOf(later.object),
    path: 'metadata.name',
    message: `duplicate object, defined differently ${earlierPosition ? `at ${printLine(earlierPosition)}` : 'earlier in the input'}`,
    fallback: isLaterUsed
      ? 'the last definition is used'
      : 'the earlier definition is used, because an API server would reject this one',
    ...(position && { position }),
  }
}
