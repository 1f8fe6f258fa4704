// Validates the definitions of an extension, which may be untyped JavaScript. A misspelt member would otherwise be
// ignored, and take a protection with it.

import { quoteFound } from '@kubewire/kube-model'
import { nestedValuesOf } from '@kubewire/kube-model/internal'
import { riskLevels } from './config-map/security.ts'
import type { Annotation, Family } from './model/annotation.ts'

type Members<T> = { readonly [K in keyof T]-?: true }

const familyMembers: Members<Family<unknown>> = { name: true, annotations: true, resolve: true, render: true }

const annotationMembers: Members<Annotation<unknown>> = {
  names: true,
  group: true,
  scope: true,
  risk: true,
  value: true,
  invalid: true,
  protective: true,
  access: true,
  fallback: true,
  summary: true,
  tier: true,
  gatewayApi: true,
  difference: true,
}

/** The functions that are called on a family or an extension. On the wrong one of the two, they would never run. */
const hookNames = ['resolve', 'render', 'transform']

/** @throws Error if the family or one of its annotations is malformed */
export function checkFamily(family: Family<unknown>): void {
  if (typeof family?.name !== 'string' || !Array.isArray(family.annotations) || typeof family.resolve !== 'function')
    throw new Error('expected families with name, annotations and resolve')
  checkMembers(family, familyMembers, `the family ${family.name}`)
  for (const annotation of family.annotations) checkAnnotation(annotation, family.name)
}

/**
 * Allows the `known` members, and notes such as a `description`. An instance of a class may have any member. An object
 * that has all known ones may also have methods, because none of those is misspelt.
 */
export function checkMembers(object: object, known: object, subject: string): void {
  if (Object.getPrototypeOf(object) !== Object.prototype) return
  const names = Object.keys(known)
  const isComplete = names.every((name) => Reflect.get(object, name) !== undefined)
  for (const [name, value] of Object.entries(object)) {
    const isOwnMethod = isComplete && typeof value === 'function' && !hookNames.includes(name)
    if (!names.includes(name) && !isOwnMethod && !isNote(value))
      throw new Error(`${subject} has the unknown member ${name}; expected ${names.join(', ')}`)
  }
}

/** Whether a value is data that cannot be meant for `protective`, `families` or a function. */
function isNote(value: unknown): boolean {
  const isData = (one: unknown): boolean =>
    typeof one === 'object'
      ? one === null || Array.isArray(one) || Object.getPrototypeOf(one) === Object.prototype
      : one === undefined || typeof one === 'string' || typeof one === 'number'
  return nestedValuesOf(value)
    .values()
    .every((one) => isData(one) && !Object.hasOwn(one ?? {}, 'protective'))
}

function checkAnnotation(annotation: Annotation<unknown>, familyName: string): void {
  const names: unknown = annotation?.names
  const isName = (name: unknown): boolean => typeof name === 'string' && /^[\w.-]+$/.test(name)
  if (!Array.isArray(names) || names.length === 0 || !names.every(isName))
    throw new Error(`expected annotation names without a prefix in the family ${familyName}, got ${quoteFound(names)}`)
  const subject = `the annotation ${names[0]}`
  checkMembers(annotation, annotationMembers, subject)
  // An unknown risk would pass every `annotations-risk-level`.
  if (annotation.risk !== undefined && !riskLevels.includes(annotation.risk))
    throw new Error(
      `expected one of ${riskLevels.join(', ')} as the risk of ${subject}, got ${quoteFound(annotation.risk)}`,
    )
}
