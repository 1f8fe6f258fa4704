// Validates the definitions of an extension, which may be untyped JavaScript. A misspelt member would otherwise be
// ignored, and take a protection with it.

import { quoteFound } from '@kubewire/kube-model'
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

/** @throws Error if the family or one of its annotations is malformed */
export function checkFamily(family: Family<unknown>): void {
  if (typeof family?.name !== 'string' || !Array.isArray(family.annotations) || typeof family.resolve !== 'function')
    throw new Error('expected families with name, annotations and resolve')
  checkMembers(family, familyMembers, `the family ${family.name}`)
  for (const annotation of family.annotations) checkAnnotation(annotation, family.name)
}

/** Allows the `known` members, and text such as a `description`. An instance of a class may also have state. */
export function checkMembers(object: object, known: object, subject: string): void {
  if (Object.getPrototypeOf(object) !== Object.prototype) return
  for (const [name, value] of Object.entries(object))
    if (!Object.hasOwn(known, name) && typeof value !== 'string' && value !== undefined)
      throw new Error(`${subject} has the unknown member ${name}; expected ${Object.keys(known).join(', ')}`)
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
