// One object as an API server would store it, or why it is skipped. The result depends on nothing but the object.

import { type Decoded, decodeNetworkObject, networkTypes, type StrayField } from '../api/decode-fields.ts'
import type { JsonObject } from '../api/json.ts'
import { builtInVersions, identityOf, isOtherGroup } from '../api-groups.ts'
import { withApiDefaults } from '../infer/api-defaults.ts'
import { stableNumber } from '../infer/stable-number.ts'
import { nearestWord } from '../nearest-word.ts'
import { type KubeObject, refOf } from '../objects/meta.ts'
import { withDefaultNamespace } from '../objects/scope.ts'
import { type Problem, quoteFound } from '../problem.ts'
import { kindOf, receivedObjects, whyTooLarge } from '../received.ts'
import { isNamesake } from '../snapshot.ts'
import { findInvalid } from './invalid-values.ts'
import { type Fault, meantField, whyUnusable } from './object-faults.ts'
import { type Item, typedObject } from './source-items.ts'

/** What a generator finds of the protections of one object. */
export interface Protections {
  readonly isProtected: boolean
  /** Protections that have no effect where they stand. The object is skipped. */
  readonly misplaced: readonly Fault[]
  /** Other mistakes that could widen access. The object is skipped. */
  readonly mistakes?: readonly Fault[]
  /** The fields that it has only under a wrong name or in a wrong place. */
  readonly lostFields?: readonly string[]
  readonly warnings?: readonly Problem[]
}

/** `undefined` for a kind that protects nothing. */
export type FindProtections = (decoded: Decoded, given: KubeObject) => Protections | undefined

/** What a generator looks for in each object. */
export interface Checks {
  readonly findProtections?: FindProtections
}

/** An object, or the text of a document, that could not be read. It may have been a protection. */
export interface Unread {
  readonly source: KubeObject | string
  /** The kind that was meant, where that can be told. */
  readonly kind?: string | undefined
  readonly problem: Problem
  readonly protections?: Protections | undefined
}

/** It has either `object` or `unread`. */
export interface Reading {
  readonly item: Item
  readonly identity: string
  readonly object?: KubeObject
  readonly unread?: Unread
  readonly problems: readonly Problem[]
  /** Why an API server would reject the object, which is used all the same. */
  readonly invalid: readonly Problem[]
  readonly isProtected?: boolean
  readonly isOtherGroup?: boolean
}

/** @param at - its place in the source, which names it if nothing else does */
export function readItem(item: Item, at: number, { findProtections }: Checks): Reading {
  const given = typedObject(item)
  const kind = kindOf(given)
  const meant = meantKind(kind, given.apiVersion)
  const isOurs = meant !== undefined && !isOtherGroup(meant === given.kind ? given : { ...given, kind: meant })
  const decoded = isOurs ? decodeNetworkObject(given as JsonObject, meant) : undefined
  // Only what the field tables do not describe can be of any depth.
  if (decoded === undefined || (decoded.unknown.length + decoded.misfits.length > 0 && whyTooLarge(given)))
    return readUndecoded(item, given, at)

  decoded.object['kind'] = meant
  const object = withGeneratedName(decoded.object as KubeObject)
  const named = kind === meant ? object : { ...object, kind: kind ?? '' }
  const protections = findProtections?.(decoded, given)
  const { misplaced = [], mistakes = [], warnings = [] } = protections ?? {}
  const unusable =
    kind === meant ? whyUnusable(object, decoded) : { steps: ['kind'], message: `unknown kind, did you mean ${meant}?` }
  const errors = [...misplaced, ...(unusable ? [] : mistakes)].map((fault) =>
    errorOf(item, named, fault, 'this object is skipped'),
  )
  if (unusable) errors.push(errorOf(item, named, unusable, 'this object is skipped, as an API server would reject it'))
  const strays = misplaced.length + mistakes.length > 0 && !unusable ? [] : decoded.unknown
  const problems = [
    ...errors,
    ...strays.flatMap((field) => strayProblem(item, named, field, errors.length > 0) ?? []),
    ...warnings,
  ]
  const isProtected = protections?.isProtected === true || misplaced.length > 0
  const [problem] = errors
  if (problem !== undefined) {
    return {
      item,
      identity: identityOf(named),
      unread: { source: given, kind: meant, problem, protections },
      problems,
      invalid: [],
      isProtected,
    }
  }
  const stored = withApiDefaults(withDefaultNamespace(object))
  const invalid = findInvalid(stored, decoded)
  return { item, identity: identityOf(stored), object: stored, problems, invalid, isProtected }
}

function readUndecoded(item: Item, given: KubeObject, at: number): Reading {
  const {
    objects: [received],
    problems,
  } = receivedObjects([given], at)
  if (received === undefined)
    return {
      item,
      identity: identityOf(given),
      unread: { source: given, problem: problems[0] as Problem },
      problems,
      invalid: [],
    }
  const isOther = isNamesake(received)
  const object = withDefaultNamespace(isOther ? received : withApiDefaults(received))
  return { item, identity: identityOf(object), object, problems, invalid: [], isOtherGroup: isOther }
}

/** The kind that is decoded, also if it is misspelt. Beside that kind's own `apiVersion`, less likeness is needed. */
function meantKind(kind: string | undefined, apiVersion: unknown): string | undefined {
  if (kind === undefined || builtInVersions.has(kind)) return networkTypes.has(kind ?? '') ? kind : undefined
  return [...networkTypes.keys()].find((known) =>
    nearestWord(kind.toLowerCase(), [known.toLowerCase()], apiVersion === builtInVersions.get(known) ? 2 : 1),
  )
}

/** An API server would draw the suffix at random. */
function withGeneratedName(object: KubeObject): KubeObject {
  const { name, generateName } = (object.metadata ?? {}) as JsonObject
  if (name !== undefined || typeof generateName !== 'string') return object
  const suffix = stableNumber(JSON.stringify(object), 36 ** 5 - 1, () => false).toString(36)
  return { ...object, metadata: { ...object.metadata, name: generateName.slice(0, 58) + suffix } }
}

function errorOf({ positionOf }: Item, object: KubeObject, { steps, message }: Fault, fallback: string): Problem {
  const place = { object: refOf(object), path: steps.join('.'), ...(positionOf && { position: positionOf(steps) }) }
  return { code: 'MODEL_FIELD_TYPE', severity: 'error', ...place, message, fallback }
}

function strayProblem(item: Item, object: KubeObject, field: StrayField, isSkipped: boolean): Problem | undefined {
  const { steps, name } = field
  const meant = meantField(field)
  // An object that has been in a cluster has the fields of that cluster's Kubernetes.
  if (meant === undefined && (isSkipped || object.metadata?.uid !== undefined)) return undefined
  const message = `unknown field ${quoteFound(name)}${meant === undefined ? '' : `, did you mean ${meant}?`}`
  const problem = errorOf(item, object, { steps: [...steps, name], message }, 'the field is ignored')
  return { ...problem, code: 'MODEL_FIELD_UNKNOWN', severity: 'warning', path: steps.join('.') }
}
