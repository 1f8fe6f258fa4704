// Separates the access checks that an object sets from those that it inherits from the main ConfigMap, so that only the
// object's own changes are compared.

import { deepEqual, type Ingress } from '@kubewire/kube-model'
import type { Settings } from '../../read/config-map/registry.ts'
import { checkSources } from '../../read/protections/sources.ts'
import type { PathAccess } from './path-access.ts'

/** The settings of the main ConfigMap that nginx is running with, and those that it should run with. */
export interface SettingsPair {
  readonly running: Settings
  readonly wanted: Settings
}

/** Reports whether an object sets at least one of these annotations. The names have no prefix, as in `auth-url`. */
export type HasAnnotation = (...names: readonly string[]) => boolean

/** Creates a `HasAnnotation` test for an Ingress. `prefix` is normally `nginx.ingress.kubernetes.io`. */
export function createAnnotationTest({ metadata }: Ingress, prefix: string): HasAnnotation {
  return (...names) => names.some((name) => metadata?.annotations?.[`${prefix}/${name}`] !== undefined)
}

/**
 * Adds a placeholder for each check that the annotations request. This is for a path that denies every request because
 * an annotation is invalid: it has no parsed values, so only the annotation names show which checks were intended.
 */
export function withPlaceholderChecks(access: PathAccess, hasAnnotation: HasAnnotation): PathAccess {
  const placeholders = checkSources
    .filter(({ annotations }) => hasAnnotation(...annotations))
    .map(({ kind }) => [kind, 'unusable'])
  return { ...access, checks: { ...access.checks, ...Object.fromEntries(placeholders) }, satisfiesAny: false }
}

/**
 * Returns `after` with each check that it inherits from the ConfigMap reset to its value in `before`, so that only the
 * object's own changes are compared.
 *
 * @param isSameObject - whether the same object served the path before. That object can enable an inherited check
 * itself, for example by removing `enable-global-auth: "false"`. Such a check is not reset.
 */
export function withoutInheritedChanges(
  before: PathAccess,
  after: PathAccess,
  hasAnnotation: HasAnnotation,
  { running, wanted }: SettingsPair,
  isSameObject: boolean,
): PathAccess {
  const checks = { ...after.checks }
  let { allowlistAdmitsAll } = after
  for (const { kind, annotations, setting } of checkSources) {
    const isInherited = setting !== undefined && !hasAnnotation(...annotations)
    if (!isInherited) continue
    const isNewCheck = before.checks[kind] === undefined
    // If the ConfigMap's value is unchanged, a new check can only come from a change to the object.
    const isEnabledByObject = isSameObject && isNewCheck && deepEqual(running[setting], wanted[setting])
    if (isEnabledByObject) continue
    checks[kind] = before.checks[kind]
    if (kind === 'allowlist') allowlistAdmitsAll = before.allowlistAdmitsAll
  }
  return { ...after, checks, allowlistAdmitsAll }
}
