// Finds the objects that were added, removed or changed between two inputs, by comparing their whole content. `diff`
// uses this to name changes whose effect Kubewire has no model for, such as those to the objects of other products.

import type { KubeObject } from '@kubewire/kube-model'
import { digestOf } from '../../input/digest.ts'
import { printObjectRef } from '../../input/environments.ts'
import type { Input } from '../../input/input.ts'
import { trafficAnnotations } from '../../input/vendor-annotations.ts'
import { compareDigests, type NamedDigests } from './compare-digests.ts'

/** An object's name and content. A name occurs several times if the input defines the object more than once. */
export type NamedContent = readonly [name: string, content: unknown]

/** Returns each name whose definitions differ, followed by `(added)`, `(removed)` or `(changed)`. */
export function describeChangedNames(
  before: readonly NamedContent[],
  after: readonly NamedContent[],
): readonly string[] {
  return compareDigests(before.map(toWholeContentDigest), after.map(toWholeContentDigest)).mayAffectAccess
}

/**
 * Converts a definition to the form that `compareDigests` compares: a hash for each field path. The only path is the
 * empty one, which stands for the whole content.
 */
export function toWholeContentDigest([name, content]: NamedContent): NamedDigests {
  return [name, { '': digestOf(content) }]
}

/** Returns an object without its `apiVersion`, status and metadata, but with the annotations that affect traffic. */
export function comparableContentOf(object: KubeObject): object {
  const {
    metadata: _metadata,
    apiVersion: _version,
    status: _status,
    ...content
  } = object as KubeObject & { readonly status?: unknown }
  return { ...content, annotations: trafficAnnotations(object) }
}

/** Returns the objects that `isWanted` accepts and that differ, each like `Kind namespace/name (added)`. */
export function describeChangedObjects(
  [before, after]: readonly [Input, Input],
  isWanted: (object: KubeObject) => boolean,
): readonly string[] {
  const versions = ({ objects }: Input): readonly NamedContent[] =>
    objects.filter(isWanted).map((object) => [printObjectRef(object), comparableContentOf(object)])
  return describeChangedNames(versions(before), versions(after))
}
