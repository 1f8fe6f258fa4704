// Finds the mistakes in an Ingress or ConfigMap that would admit more clients than its author intended. No API server
// validates the input of `generateNginx`, so it uses these checks to deny such an object's paths.
//
// A "protection" is an access rule, such as an allow list or authentication. There are two kinds of mistake:
//
// - `misplacedProtections`: an access rule is misspelled or in the wrong place, such as an `auth-url` under `labels`.
// - `accessWideningErrors`: any other mistake that admits more clients, such as `hots: a.example` for `host`, an access
//   rule whose value is `undefined`, or a protected path `/a//b`, which matches no request.
//
// The checks get two views of an object: `rawObject` as the caller passed it, and `decoded`, which has the validated
// `object` and the fields that did not fit its schema.

import type { ConfigMap, Ingress, KubeObject } from '@kubewire/kube-model'
import { isAccessControlKey } from '@kubewire/kube-model/internal'
import {
  type DecodedFields,
  type FieldPathError,
  type FindProtections,
  findMisplacedProtections,
} from '@kubewire/kube-model/internal/input'
import { annotations } from '../read/annotations/registry.ts'
import { settings } from '../read/config-map/registry.ts'
import { defaultExtendedOptions } from '../read/model/extended-options.ts'
import { isAccessAnnotation } from '../read/protections/sources.ts'
import { lostFields } from './lost-fields.ts'
import { settingAffectsAccess } from './main-config-map.ts'
import { entriesOf, fieldOf, matchesNoRequest } from './unread-values.ts'

/**
 * Returns a function that reports whether an input object has access rules (`isProtected`), and lists its mistakes.
 * That function returns `undefined` for kinds other than Ingress and ConfigMap.
 */
export function createProtectionFinder(
  annotationsPrefix: string = defaultExtendedOptions.annotationsPrefix,
): FindProtections {
  const prefix = `${annotationsPrefix}/`
  const accessNames = annotations.flatMap(({ protective, names }) => (protective ? names : []))
  const accessKeys = [
    ...accessNames.map((name) => prefix + name),
    ...Object.keys(settings).filter(settingAffectsAccess),
  ]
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
  const misplacedProtections = findMisplacedAccessRules(decoded, ['data'], data, keys)
  const accessWideningErrors = findUndefinedAccessRules(rawObject, ['data'], isAccessControlKey)
  return { isProtected: Object.keys(data).some(settingAffectsAccess), misplacedProtections, accessWideningErrors }
}

const annotationsPath: readonly string[] = ['metadata', 'annotations']

function checkIngress(decoded: DecodedFields, rawObject: unknown, keys: KnownKeys): ReturnType<FindProtections> {
  const { prefix } = keys
  const ingress: Ingress = decoded.object
  const ingressAnnotations = ingress.metadata?.annotations ?? {}
  const misplacedAccess = findMisplacedAccessRules(decoded, annotationsPath, ingressAnnotations, keys)
  const undefinedValues = findUndefinedAccessRules(
    rawObject,
    annotationsPath,
    (key) => key.startsWith(prefix) && isAccessControlKey(key),
  )
  const isProtected =
    undefinedValues.length > 0 ||
    Object.entries(ingressAnnotations).some(
      ([key, text]) => key.startsWith(prefix) && isAccessAnnotation(key.slice(prefix.length), text),
    )
  const isMeantToBeProtected = isProtected || misplacedAccess.length > 0
  // The routing fields, such as `host`, that are missing because they are misspelled or wrongly indented.
  const lostFieldErrors = lostFields(decoded, ingress).filter(
    ({ field }) => isMeantToBeProtected || narrowingFields.includes(field),
  )
  const accessWideningErrors = [
    ...undefinedValues,
    ...lostFieldErrors,
    ...(isProtected ? findUnmatchablePaths(ingress) : []),
  ]
  const misplacedProtections =
    isProtected && misplacedAccess.length === 0
      ? misplacedRoutingAnnotations(decoded, ingress, prefix)
      : misplacedAccess
  return {
    isProtected,
    misplacedProtections,
    accessWideningErrors,
    misplacedFieldNames: lostFieldErrors.map(({ field }) => field),
  }
}

/**
 * Returns an error for each annotation that decides which requests the access rules apply to, and that is misspelled or
 * outside `metadata.annotations`.
 */
function misplacedRoutingAnnotations(
  decoded: DecodedFields,
  { spec }: Ingress,
  prefix: string,
): readonly FieldPathError[] {
  const classKeys = spec?.ingressClassName ? [] : ['kubernetes.io/ingress.class']
  return findMisplacedProtections(decoded, annotationsPath, [
    `${prefix}use-regex`,
    `${prefix}rewrite-target`,
    ...classKeys,
  ])
}

/**
 * Returns the access rules that are under `labels` and not also in `entries`, the content of the field at
 * `expectedPath`. If there are none, it returns those that are misspelled or elsewhere outside `expectedPath`.
 */
function findMisplacedAccessRules(
  decoded: DecodedFields,
  expectedPath: readonly string[],
  entries: { readonly [key: string]: string },
  { prefix, accessKeys }: KnownKeys,
): readonly FieldPathError[] {
  const { metadata }: KubeObject = decoded.object
  const inLabels = Object.keys(metadata?.labels ?? {})
    .filter((key) => key.startsWith(prefix) && isAccessControlKey(key) && !entries[key])
    .map((key) => ({ fieldPath: ['metadata', 'labels', key], message: `expected it under ${expectedPath.join('.')}` }))
  return inLabels.length > 0 ? inLabels : findMisplacedProtections(decoded, expectedPath, accessKeys)
}

/**
 * Returns the access rules under `path` whose value is `undefined`, such as an unset variable in the caller's code.
 * They would otherwise be dropped silently.
 */
function findUndefinedAccessRules(
  rawObject: unknown,
  path: readonly string[],
  isRuleKey: (key: string) => boolean,
): readonly FieldPathError[] {
  return entriesOf(path.reduce<unknown>(fieldOf, rawObject))
    .filter(([key, value]) => value === undefined && isRuleKey(key))
    .map(([key]) => ({ fieldPath: [...path, key], message: 'expected string, got undefined' }))
}

/** Fields that narrow which requests an Ingress matches. Losing one is a mistake even without access rules. */
const narrowingFields: readonly string[] = ['host', 'path', 'pathType', 'ingressClassName']

/**
 * Returns an error for each `http` without paths, and each path that can match no request. An API server rejects these;
 * here the requests would go to another Ingress.
 */
function findUnmatchablePaths({ spec }: Ingress): readonly FieldPathError[] {
  const errors: FieldPathError[] = []
  for (const [ruleIndex, { http }] of (spec?.rules ?? []).entries()) {
    const fieldPath = ['spec', 'rules', ruleIndex, 'http', 'paths']
    const paths = http?.paths ?? []
    if (http !== undefined && paths.length === 0) errors.push({ fieldPath, message: 'expected a path, got none' })
    for (const [pathIndex, { path, pathType }] of paths.entries()) {
      if (!matchesNoRequest(String(path), pathType)) continue
      errors.push({
        fieldPath: [...fieldPath, pathIndex, 'path'],
        message: 'expected a path without //, /./, /../ or %2f',
      })
    }
  }
  return errors
}
