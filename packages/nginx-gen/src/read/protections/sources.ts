// Says which annotations, ConfigMap keys and snippet directives restrict access. Annotations are named without their
// prefix, as in `auth-url`.

import { deepEqual } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import { flattenDirectives, snippetDirectives } from '../../language/syntax/snippet.ts'
import { annotations } from '../annotations/registry.ts'
import { accessRestrictionPattern } from '../config-map/security.ts'
import type { Family, ResolveContext } from '../model/annotation.ts'
import type { FeatureValues } from '../model/location.ts'

/** The checks of nginx's access phase, of which `satisfy any` needs only one. `external` is an auth subrequest. */
export const accessCheckKinds = ['allowlist', 'denylist', 'basic', 'external', 'snippet'] as const

export type AccessCheckKind = (typeof accessCheckKinds)[number]

interface CheckSource {
  readonly kind: AccessCheckKind
  readonly annotations: readonly string[]
  /** The ConfigMap key that applies if none of the annotations is set. */
  readonly setting?: 'whitelist-source-range' | 'denylist-source-range' | 'global-auth-url'
}

/** The annotations and ConfigMap keys that turn a check on. */
export const checkSources: readonly CheckSource[] = [
  {
    kind: 'allowlist',
    annotations: ['allowlist-source-range', 'whitelist-source-range'],
    setting: 'whitelist-source-range',
  },
  { kind: 'denylist', annotations: ['denylist-source-range'], setting: 'denylist-source-range' },
  { kind: 'external', annotations: ['auth-url'], setting: 'global-auth-url' },
  { kind: 'basic', annotations: ['auth-type'] },
]

/** The one access annotation that can only lift a restriction. */
export const globalAuthSwitch = 'enable-global-auth'

type Families = readonly Family<unknown>[]

const noFamilies: Families = []

const accessAnnotationNames = memoizeByIdentity((extraFamilies: Families): ReadonlySet<string> => {
  // The built-in annotations of other groups, such as rate limits, do not decide who is admitted.
  const candidates = [
    ...annotations.filter(({ group, names }) => group === 'access' && !names.includes(globalAuthSwitch)),
    ...extraFamilies.flatMap((family) => family.annotations),
  ]
  return new Set(candidates.flatMap(({ protective, names }) => (protective ? names : [])))
})

/** Reports whether an annotation may restrict access. Its value need not parse, so a snippet is searched as text. */
export function isAccessAnnotation(name: string, text: string, extraFamilies: Families = noFamilies): boolean {
  if (accessAnnotationNames(extraFamilies).has(name)) return true
  return name.endsWith('-snippet') && accessRestrictionPattern.test(text)
}

/** Reports whether serving an Ingress without this snippet could admit a request that the snippet rejects. */
export function isProtectiveSnippet(name: string, text: string, extraFamilies: Families = noFamilies): boolean {
  return name === 'modsecurity-snippet' || isAccessAnnotation(name, text, extraFamilies)
}

/** A directive's name and arguments. */
type DirectiveWords = readonly string[]

/** The directives of snippets that certainly restrict access. */
export interface SnippetRestrictions {
  /** The top-level checks of nginx's access phase. */
  readonly checks: readonly DirectiveWords[]
  /** Each `return 401` or `return 403`, also inside an `if`. It runs before the access phase. */
  readonly returns: readonly DirectiveWords[]
}

export function readSnippetRestrictions(texts: readonly (string | undefined)[]): SnippetRestrictions {
  const directives = texts.flatMap(snippetDirectives)
  const checks = directives.filter(
    ({ name, args }) => /^(?:deny|auth_basic|auth_request)$/.test(name) && args[0] !== 'off',
  )
  const returns = flattenDirectives(directives.filter(({ name }) => name !== 'location')).filter(
    ({ name, args }) => name === 'return' && (args[0] === '401' || args[0] === '403'),
  )
  return {
    checks: checks.map(({ name, args }) => [name, ...args]),
    returns: returns.map(({ name, args }) => [name, ...args]),
  }
}

/** A special key in `FeatureValues`. It lists the families of an extension that protect the Ingress, if any do. */
const protectingFamiliesFeature = 'protecting-families'

interface ParseOutcome {
  readonly context: ResolveContext
  readonly denialReason: string | undefined
  readonly rejectedAnnotations: readonly unknown[]
}

/**
 * Returns the entry of `FeatureValues` that marks an extension's protections. A family protects if a `protective`
 * annotation is set, unless its value is as without annotations. `false` equals no value.
 */
export function markExtensionProtections(
  values: readonly (readonly [string, unknown])[],
  defaults: FeatureValues,
  extraFamilies: Families,
  { context, denialReason, rejectedAnnotations }: ParseOutcome,
): readonly (readonly [string, unknown])[] {
  const names = extraFamilies
    .filter((family) => family.annotations.some((annotation) => annotation.protective && context.has(annotation)))
    .filter(({ name, annotations: own }) => {
      if (own.some((annotation) => annotation.protective && rejectedAnnotations.includes(annotation))) return true
      const value = values.find(([family]) => family === name)?.[1]
      // If an invalid annotation makes the Ingress answer 503, the values prove nothing.
      return denialReason !== undefined || !deepEqual(value ?? false, defaults[name] ?? false)
    })
    .map(({ name }) => name)
  return names.length === 0 ? [] : [[protectingFamiliesFeature, names]]
}

/** Returns the names of the families that `markExtensionProtections` marked. */
export function protectingFamiliesOf(features: FeatureValues): readonly string[] {
  return (features[protectingFamiliesFeature] as readonly string[] | undefined) ?? []
}
