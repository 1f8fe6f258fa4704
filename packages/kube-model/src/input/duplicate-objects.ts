// Builds the warning for an object that is defined twice, with different content, in manifests or a list of objects.

import { deepEqual } from '../deep-equal.ts'
import type { ManifestObject } from '../manifest.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { printFileAndLine } from './duplicate-keys.ts'

/** One occurrence of an object in the input. `object` is absent if it could not be read. */
interface Definition {
  readonly object?: KubeObject
  /** For an object from a manifest, `positionOf` locates a field in the file. The empty path locates the object. */
  readonly item: { readonly positionOf?: ManifestObject['positionOf'] | undefined }
}

/**
 * Returns a warning if two definitions differ. The caller must have matched them by kind, namespace and name. There is
 * no warning if they have no name, or if either is unreadable and so already has an error.
 *
 * @param isLaterUsed - false if the caller keeps the earlier definition because an API server would reject the later
 */
export function duplicateObjectProblem(
  earlier: Definition,
  later: Definition,
  isLaterUsed: boolean,
): Problem | undefined {
  if (earlier.object === undefined || !later.object?.metadata?.name) return undefined
  // Ignore `apiVersion`, because objects listed with @kubernetes/client-node lack it.
  if (deepEqual({ ...earlier.object, apiVersion: '' }, { ...later.object, apiVersion: '' })) return undefined
  const earlierPosition = earlier.item.positionOf?.([])
  const position = later.item.positionOf?.([])
  return {
    code: 'MODEL_DUPLICATE_OBJECT',
    severity: 'warning',
    object: refOf(later.object),
    path: 'metadata.name',
    message: `duplicate object, defined differently ${earlierPosition ? `at ${printFileAndLine(earlierPosition)}` : 'earlier in the input'}`,
    fallback: isLaterUsed
      ? 'the last definition is used'
      : 'the earlier definition is used, because an API server would reject this one',
    ...(position && { position }),
  }
}
