// The input of `generateRules`, `generateNginx` and `createResolver`. Their output carries real traffic, so no address
// or endpoint is assumed, except for a preview.

import type { ClassOptions } from '../infer/assume-classes.ts'
import { assumeObjects } from '../infer/assume-objects.ts'
import { appliedObjects } from '../infer/input-snapshot.ts'
import { parseManifests } from '../manifest.ts'
import type { AnyObject, KubeObject } from '../objects/meta.ts'
import type { Problem } from '../problem.ts'
import { receivedObjects } from '../received.ts'
import { type IsProtection, misplacedProtections, nullProtections } from './lost-protections.ts'
import type { ObjectSource } from './object-source.ts'
import { typeProblems } from './object-types.ts'

export { withDefaultClass } from '../infer/assume-classes.ts'
export { assumeNamespaces } from '../infer/assume-namespaces.ts'

/** An object, or the text of a document, that could not be read. It may have been a protection. */
export interface Unread {
  readonly source: KubeObject | string
  readonly problem: Problem
  /** It has a protection outside the field in which one is looked for. */
  readonly hasMisplacedProtection?: boolean
}

/** What `readObjects` found. */
export interface ReadObjects {
  readonly objects: readonly KubeObject[]
  readonly unread: readonly Unread[]
  /** Includes those of `unread`. */
  readonly problems: readonly Problem[]
}

interface Findings {
  readonly unread: Unread[]
  readonly problems: Problem[]
  /** How many texts have been read. */
  texts: number
}

/**
 * The objects with the API server's defaults, and an error for each one that it could not decode. The last version of an
 * object counts, also if it cannot be read: an earlier one may lack its protection.
 *
 * @param isProtection - a key that restricts access is an error if it is `null` or in the wrong place
 */
export function readObjects(
  source: ObjectSource,
  options: ClassOptions & { readonly isPreview?: boolean } = {},
  isProtection: IsProtection = () => false,
): ReadObjects {
  const findings: Findings = { unread: [], problems: [], texts: 0 }
  const valid = new Map<string, KubeObject>()
  for (const [at, item] of [...flatten(source, findings)].entries()) {
    const received = receivedObjects([item], at)
    const object = received.objects[0]
    const misplaced = misplacedProtections(item, isProtection)
    const problems =
      object === undefined
        ? received.problems
        : [...misplaced, ...nullProtections(item, isProtection), ...typeProblems(object)]
    findings.problems.push(...problems)
    const problem = problems.find(({ severity }) => severity === 'error')
    const identity = identityOf(object ?? item)
    if (problem === undefined) valid.set(identity, object ?? item)
    else {
      valid.delete(identity)
      findings.unread.push({ source: item, problem, ...(misplaced.length > 0 && { hasMisplacedProtection: true }) })
    }
  }
  const objects = appliedObjects([...valid.values()])
  const complete = options.isPreview ? assumeObjects(objects, options) : { objects, problems: [] }
  const unread = findings.unread.filter(({ source }) => typeof source === 'string' || !valid.has(identityOf(source)))
  return { objects: complete.objects, unread, problems: [...findings.problems, ...complete.problems] }
}

function identityOf({ apiVersion, kind, metadata }: KubeObject): string {
  // Knative has a kind Service too.
  const isOtherService = kind === 'Service' && String(apiVersion).includes('/')
  return JSON.stringify([kind, isOtherService, metadata?.namespace ?? 'default', metadata?.name])
}

function* flatten(source: ObjectSource, findings: Findings): Iterable<AnyObject> {
  if (typeof source === 'string') {
    findings.texts++
    const parsed = parseManifests(source, findings.texts === 1 ? 'manifests' : `manifests #${findings.texts}`)
    for (const problem of parsed.problems)
      findings.unread.push({ source: documentAt(source, problem.position?.line ?? 1), problem })
    yield* flatten(parsed, findings)
  } else if (typeof source !== 'object' || source === null) yield {}
  else if (Symbol.iterator in source) for (const part of source) yield* flatten(part, findings)
  else if (isParsed(source)) {
    findings.problems.push(...source.problems)
    yield* source.objects
  } else if ('items' in source && Array.isArray(source.items)) {
    for (const item of source.items) yield withTypeOfList(item ?? {}, source)
  } else yield source
}

/** The YAML document that holds a line, counted from 1. */
function documentAt(text: string, line: number): string {
  const lines = text.split('\n')
  const start = lines.findLastIndex((one, at) => at < line && one.startsWith('---'))
  const end = lines.findIndex((one, at) => at >= line && one.startsWith('---'))
  return lines.slice(start + 1, end === -1 ? undefined : end).join('\n')
}

function isParsed(source: object): source is Extract<ObjectSource, { readonly problems: readonly Problem[] }> {
  return 'objects' in source && 'problems' in source && [source.objects, source.problems].every(Array.isArray)
}

/** The items of a ServiceList do not repeat their type. */
function withTypeOfList(item: AnyObject, { apiVersion, kind: listKind }: KubeObject): AnyObject {
  const kind = listKind?.replace(/List$/, '')
  return item.kind || !kind ? item : { ...item, kind, ...(apiVersion && { apiVersion }) }
}
