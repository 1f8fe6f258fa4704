// The input of `generateRules`, `generateNginx` and `createResolver`. Their output carries real traffic, so no address
// or endpoint is assumed, except for a preview.

import type { ClassOptions } from '../infer/assume-classes.ts'
import { assumeObjects } from '../infer/assume-objects.ts'
import { appliedObjects } from '../infer/input-snapshot.ts'
import { parseManifests } from '../manifest.ts'
import type { AnyObject, KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { receivedObjects } from '../received.ts'
import type { ObjectSource } from './object-source.ts'
import { typeProblem } from './object-types.ts'

export { withDefaultClass } from '../infer/assume-classes.ts'
export { assumeNamespaces } from '../infer/assume-namespaces.ts'

/** The objects with the API server's defaults, and an error for each one that it could not decode. */
export function readObjects(
  source: ObjectSource,
  options: ClassOptions & { readonly isPreview?: boolean } = {},
): {
  readonly objects: readonly KubeObject[]
  readonly problems: readonly Problem[]
} {
  const problems: Problem[] = []
  const received = receivedObjects(flatten(source, problems))
  const valid: KubeObject[] = []
  for (const object of received.objects) {
    const problem = typeProblem(object)
    if (problem === undefined) valid.push(object)
    else problems.push(problem)
  }
  const objects = appliedObjects(valid)
  const complete = options.isPreview ? assumeObjects(objects, options) : { objects, problems: [] }
  return { objects: complete.objects, problems: [...received.problems, ...problems, ...complete.problems] }
}

function* flatten(source: ObjectSource, problems: Problem[]): Iterable<AnyObject> {
  if (typeof source === 'string') yield* flatten(parseManifests(source, 'manifests'), problems)
  else if (typeof source !== 'object' || source === null) yield {}
  else if (Symbol.iterator in source) for (const part of source) yield* flatten(part, problems)
  else if (isParsed(source)) {
    problems.push(...source.problems)
    yield* source.objects
  } else if ('items' in source && Array.isArray(source.items)) {
    for (const item of source.items) yield withTypeOfList(item, source)
  } else yield source
}

function isParsed(source: object): source is Extract<ObjectSource, { readonly problems: readonly Problem[] }> {
  return 'objects' in source && 'problems' in source && [source.objects, source.problems].every(Array.isArray)
}

/** The items of a ServiceList do not repeat their type. */
function withTypeOfList(item: AnyObject, { apiVersion, kind: listKind }: KubeObject): AnyObject {
  const kind = listKind?.replace(/List$/, '')
  return item?.kind || !kind ? item : { ...item, kind, ...(apiVersion && { apiVersion }) }
}
