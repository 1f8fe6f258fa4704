// Finds the mistakes in an Ingress or ConfigMap that would admit more clients than its author intended, such as an
// allow list under `labels` or a misspelled `host` field. No API server validates the input of `generateNginx`, so it
// uses these checks to deny such an object's paths.
//
// A "protection" is an access rule, such as an allow list or authentication. Each mistake is reported with a message
// and `steps`, the path to its field (together an `UnusableObject`). A field is "lost" if the object lacks it because
// it is misspelled or misplaced.
//
// The checks get two views of an object: `rawObject` as the caller passed it, and `decoded`, which has the validated
// `object`, its `unknown` fields, and its values of the wrong type (`misfits`).

import type { ConfigMap, Ingress, KubeObject } from '@kubewire/kube-model'
import { isAccessRule } from '@kubewire/kube-model/internal'
import {
  type DecodedFields,
  type FindProtections,
  lostProtections,
  meantField,
  type UnusableObject,
} from '@kubewire/kube-model/internal/input'
import { annotations } from '../read/annotations/registry.ts'
import { settings } from '../read/config-map/registry.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'
import { isAccessAnnotation } from '../read/translate/denial.ts'
import { decidesAccess } from './main-config-map.ts'
import { entriesOf, fieldOf, matchesNoRequest } from './unread-values.ts'

/**
 * Returns a function that checks one input object. It reports whether the object has access rules (`isProtected`),
 * which of them are `misplaced`, and which other `mistakes` would admit more clients. It returns `undefined` for kinds
 * other than Ingress and ConfigMap.
 */
export function createProtectionFinder(
  annotationsPrefix: string = defaultExtendedOptions.annotationsPrefix,
): FindProtections {
  const prefix = `${annotationsPrefix}/`
  const accessNames = annotations.flatMap(({ protective, names }) => (protective ? names : []))
  const accessKeys = [...accessNames.map((name) => prefix + name), ...Object.keys(settings).filter(decidesAccess)]
  const keys = { prefix, accessKeys }
  return (decoded, rawObject) => {
    const { kind }: KubeObject = decoded.object
    if (kind === 'Ingress') return checkIngress(decoded, rawObject, keys)
    return kind === 'ConfigMap' ? checkConfigMap(decoded, rawObject, keys) : undefined
  }
}

interface KnownKeys {
  /** The prefix of annotations, with its slash. */
  readonly prefix: string
  /** The full annotation names and the ConfigMap keys that affect access. */
  readonly accessKeys: readonly string[]
}

function checkConfigMap(decoded: DecodedFields, rawObject: unknown, keys: KnownKeys): ReturnType<FindProtections> {
  const data = (decoded.object as ConfigMap).data ?? {}
  const misplaced = misplacedRules(decoded, ['data'], data, keys)
  const mistakes = undefinedRules(rawObject, ['data'], isAccessRule)
  return { isProtected: Object.keys(data).some(decidesAccess), misplaced, mistakes }
}

const annotationsPath: readonly string[] = ['metadata', 'annotations']

function checkIngress(decoded: DecodedFields, rawObject: unknown, keys: KnownKeys): ReturnType<FindProtections> {
  const { prefix } = keys
  const ingress: Ingress = decoded.object
  const entries = ingress.metadata?.annotations ?? {}
  const misplacedAccess = misplacedRules(decoded, annotationsPath, entries, keys)
  const undefinedValues = undefinedRules(
    rawObject,
    annotationsPath,
    (key) => key.startsWith(prefix) && isAccessRule(key),
  )
  const isProtected =
    undefinedValues.length > 0 ||
    Object.entries(entries).some(
      ([key, text]) => key.startsWith(prefix) && isAccessAnnotation(key.slice(prefix.length), text),
    )
  const isMeantToBeProtected = isProtected || misplacedAccess.length > 0
  const lost = lostFields(decoded, ingress).filter(
    ({ field }) => isMeantToBeProtected || narrowingFields.includes(field),
  )
  const mistakes = [...undefinedValues, ...lost, ...(isProtected ? unmatchedPaths(ingress) : [])]
  const misplaced =
    isProtected && misplacedAccess.length === 0
      ? misplacedRoutingAnnotations(decoded, ingress, prefix)
      : misplacedAccess
  return { isProtected, misplaced, mistakes, lostFields: lost.map(({ field }) => field) }
}

/**
 * Returns an error for each annotation that decides which requests the access rules apply to, and that is misspelled or
 * outside `metadata.annotations`.
 */
function misplacedRoutingAnnotations(
  decoded: DecodedFields,
  { spec }: Ingress,
  prefix: string,
): readonly UnusableObject[] {
  const classKeys = spec?.ingressClassName ? [] : ['kubernetes.io/ingress.class']
  return lostProtections(decoded, annotationsPath, [`${prefix}use-regex`, `${prefix}rewrite-target`, ...classKeys])
}

/**
 * Returns the access rules that are under `labels` and not also in `entries`, the content of the field at
 * `expectedPath`. If there are none, it returns those that are misspelled or elsewhere outside `expectedPath`.
 */
function misplacedRules(
  decoded: DecodedFields,
  expectedPath: readonly string[],
  entries: { readonly [key: string]: string },
  { prefix, accessKeys }: KnownKeys,
): readonly UnusableObject[] {
  const { metadata }: KubeObject = decoded.object
  const inLabels = Object.keys(metadata?.labels ?? {})
    .filter((key) => key.startsWith(prefix) && isAccessRule(key) && !entries[key])
    .map((key) => ({ steps: ['metadata', 'labels', key], message: `expected it under ${expectedPath.join('.')}` }))
  return inLabels.length > 0 ? inLabels : lostProtections(decoded, expectedPath, accessKeys)
}

/**
 * Returns the access rules under `path` whose value is `undefined`, such as an unset variable in the caller's code.
 * They would otherwise be dropped silently.
 */
function undefinedRules(
  rawObject: unknown,
  path: readonly string[],
  isRuleKey: (key: string) => boolean,
): readonly UnusableObject[] {
  return entriesOf(path.reduce<unknown>(fieldOf, rawObject))
    .filter(([key, value]) => value === undefined && isRuleKey(key))
    .map(([key]) => ({ steps: [...path, key], message: 'expected string, got undefined' }))
}

/** Fields that narrow which requests an Ingress matches. Losing one is a mistake even without access rules. */
const narrowingFields: readonly string[] = ['host', 'path', 'pathType', 'ingressClassName']

/**
 * Returns the routing fields (`host`, `path`, …) that an Ingress lacks because they are misspelled or in the wrong
 * place.
 */
function lostFields(
  decoded: DecodedFields,
  ingress: Ingress,
): readonly (UnusableObject & { readonly field: string })[] {
  const unknown = [...decoded.unknown, ...fieldsInMetadata(decoded, ingress)]
  if (unknown.length === 0) return []
  const { spec } = ingress
  const rules = spec?.rules ?? []
  const paths = rules.flatMap(({ http }) => http?.paths ?? [])
  const isMissing: { readonly [field: string]: boolean } = {
    spec: spec === undefined,
    ingressClassName: spec?.ingressClassName === undefined,
    tls: spec?.tls === undefined,
    rules: rules.length === 0,
    host: rules.length === 0 || rules.some(({ host }) => host === undefined),
    http: rules.some(({ http }) => http === undefined),
    paths: rules.some(({ http }) => http?.paths === undefined),
    path: paths.some(({ path }) => path === undefined),
    pathType: paths.some(({ pathType }) => pathType === undefined),
  }
  return unknown.flatMap((unknownField) => {
    // The unknown field is either a typo of a missing one (`meantField`), or a missing one at the wrong level.
    const field = [meantField(unknownField), unknownField.name].find((name) => isMissing[name ?? ''] === true)
    if (field === undefined || unknownField.value === null) return []
    // A missing `pathType` means Prefix, so only a lost `Exact` matters.
    if (field === 'pathType' && unknownField.value !== 'Exact') return []
    const message =
      field === unknownField.name ? 'the field does not belong here' : `unknown field, did you mean ${field}?`
    return { field, steps: [...unknownField.steps, unknownField.name], message }
  })
}

/**
 * Returns the labels and annotations that may be wrongly indented fields of the Ingress: values that are not strings,
 * and an entry named `path` whose value starts with `/`. An annotation named `path` counts only if the Ingress has a
 * path entry that lacks `path` and whose type is not `ImplementationSpecific`.
 */
function fieldsInMetadata({ misfits }: DecodedFields, { metadata, spec }: Ingress): DecodedFields['unknown'] {
  // No field is defined in labels or annotations, so there are no known names to suggest.
  const known = new Map()
  // For example, a `rules` list that was indented under `annotations`.
  const fields = misfits.flatMap(({ steps, key, value }) =>
    key === undefined ? [] : { steps, name: key, value, known },
  )
  const needsPath = spec?.rules?.some(({ http }) =>
    http?.paths?.some(({ path, pathType }) => !path && pathType !== 'ImplementationSpecific'),
  )
  for (const map of ['labels', 'annotations'] as const) {
    if (map === 'annotations' && !needsPath) continue
    const value = String(metadata?.[map]?.['path'])
    if (value.startsWith('/')) fields.push({ steps: ['metadata', map], name: 'path', value, known })
  }
  return fields
}

/**
 * Returns an error for each `http` without paths, and each path that can match no request. An API server rejects these;
 * here the requests would go to another Ingress.
 */
function unmatchedPaths({ spec }: Ingress): readonly UnusableObject[] {
  const errors: UnusableObject[] = []
  for (const [ruleIndex, { http }] of (spec?.rules ?? []).entries()) {
    const steps = ['spec', 'rules', ruleIndex, 'http', 'paths']
    const paths = http?.paths ?? []
    if (http !== undefined && paths.length === 0) errors.push({ steps, message: 'expected a path, got none' })
    for (const [pathIndex, { path, pathType }] of paths.entries()) {
      if (!matchesNoRequest(String(path), pathType)) continue
      errors.push({ steps: [...steps, pathIndex, 'path'], message: 'expected a path without //, /./, /../ or %2f' })
    }
  }
  return errors
}
