// Reads the access checks (source ranges, authentication, client certificates) of an Ingress path or of a backend of a
// Gateway API route, and separates the checks that the object sets from those that it inherits from the main ConfigMap.
// The callers compare the checks before and after a change, to find paths that have gained protection.

import { deepEqual, type Ingress } from '@kubewire/kube-model'
import { snippetDirectives } from '../../language/syntax/snippet.ts'
import { readAccessRequirements } from '../../read/annotations/access-requirements.ts'
import { basicAuth } from '../../read/annotations/basic-auth.ts'
import { externalAuth } from '../../read/annotations/external-auth.ts'
import { snippets } from '../../read/annotations/snippets.ts'
import type { Settings } from '../../read/config-map/registry.ts'
import { featureOf } from '../../read/model/annotation.ts'
import type { FeatureValues } from '../../read/model/location.ts'
import type { ClientAuth } from '../../read/model/server.ts'
import type { AccessCheckKind, PathAccess } from './path-access.ts'

/** The settings of the main ConfigMap that nginx is running with, and those that it should run with. */
export interface SettingsPair {
  readonly running: Settings
  readonly wanted: Settings
}

/** Reports whether an object sets at least one of these annotations. The names have no prefix, as in `auth-url`. */
export type HasAnnotation = (...names: readonly string[]) => boolean

/** For each kind of check: the annotations that add it, and the ConfigMap key that applies if none of them is set. */
const checkSources: readonly { kind: AccessCheckKind; annotations: readonly string[]; setting?: keyof Settings }[] = [
  {
    kind: 'allowlist',
    annotations: ['allowlist-source-range', 'whitelist-source-range'],
    setting: 'whitelist-source-range',
  },
  { kind: 'denylist', annotations: ['denylist-source-range'], setting: 'denylist-source-range' },
  { kind: 'external', annotations: ['auth-url'], setting: 'global-auth-url' },
  { kind: 'basic', annotations: ['auth-type'] },
]

/**
 * Returns the access checks of a path. `features` contains the parsed values of its annotations, and `host` the
 * `server-snippet` and client certificate settings of its host.
 */
export function readAccess(
  features: FeatureValues,
  path: string,
  settings: Settings,
  host: { readonly snippet?: string | undefined; readonly clientAuth?: ClientAuth | undefined } = {},
): PathAccess {
  const {
    allowed,
    denied,
    logins: authKinds,
    satisfiesAny,
  } = readAccessRequirements(features, path, settings, host.snippet)
  const accessDirectives = [featureOf(features, snippets).location, host.snippet]
    .flatMap(snippetDirectives)
    .filter(({ name, args }) => /^(?:deny|auth_basic|auth_request)$/.test(name) && args[0] !== 'off')
  const { clientAuth } = host
  // Plain HTTP requests are normally exempt from the client certificate check. They are rejected too if the subject
  // must match `auth-tls-match-cn`, or if the certificate settings are unusable (`denied`).
  const rejectsPlainHttp = clientAuth?.kind === 'denied' || clientAuth?.matchCn !== undefined
  const checks = {
    allowlist: allowed.length > 0 ? allowed : undefined,
    denylist: denied.length > 0 ? denied : undefined,
    basic: authKinds.includes('basic') ? featureOf(features, basicAuth) : undefined,
    external: authKinds.includes('external') ? featureOf(features, externalAuth) : undefined,
    snippet: accessDirectives.length > 0 ? accessDirectives.map(({ name, args }) => [name, ...args]) : undefined,
    certificate: rejectsPlainHttp || clientAuth?.verifyClient === 'on' ? clientAuth : undefined,
  }
  return {
    checks,
    satisfiesAny,
    allowlistAdmitsAll: allowed.includes('0.0.0.0/0'),
    exemptsHttpFromClientCert: !rejectsPlainHttp,
  }
}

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
