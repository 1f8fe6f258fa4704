// Builds a "denial": a synthetic Ingress that takes the place of a rejected one, if that one has access rules such as
// authentication or an allow list. Without it, requests could fall through to another Ingress that lacks those rules.
//
// A denial has the paths of the rejected Ingress, and a marker. apply-denial.ts makes those paths return 503.

import type { Ingress, IngressPath } from '@kubewire/kube-model'
import { captureGroupNames } from '../../language/syntax/snippet.ts'
import { regexLiteralPrefix } from '../../language/values/literal-start.ts'
import { flag } from '../../language/values/values.ts'
import { withoutCaptureNames } from '../annotations/captures.ts'
import { isValidPathRegex } from '../annotations/rewrite.ts'
import {
  annotationTextsOf,
  type HostProtection,
  listDeclaredProtections,
  type ProtectionsContext,
} from '../protections/declared.ts'
import { hasTooManyCertificates } from './expanded-size.ts'
import { findInvalidField } from './inspect-ingress.ts'

/** The key that marks an Ingress as a denial. A symbol survives copying, and cannot come from the cluster. */
export const denialMarker: unique symbol = Symbol('denial')

type IngressSpec = NonNullable<Ingress['spec']>
type IngressRule = NonNullable<IngressSpec['rules']>[number]

export interface DenialMarker {
  /**
   * Set if the denial closes whole hosts as well as its paths:
   *
   * - `client-certificates`: every request for the host gets 403.
   * - `server-snippet`: the snippet is replaced with one that returns 503. A host uses the `server-snippet` of only its
   *   first Ingress that has one, so the replacement has no effect if another Ingress comes first.
   */
  readonly hostProtection: HostProtection | undefined
  /** Set if the denial has the host settings of a last good version. It says which version each name comes from. */
  readonly versions?: {
    readonly lastGoodHosts: ReadonlySet<string>
    readonly currentHosts: ReadonlySet<string>
    readonly currentAliases: ReadonlySet<string>
    readonly currentTls: NonNullable<IngressSpec['tls']>
    /** The `pathKeyOf` each path that only the last good version has, unless that version protects it. */
    readonly droppedPaths: ReadonlySet<string>
  }
}

/** Identifies a path. Of those with the same key, a server has only one. */
export function pathKeyOf(host: string, { path, pathType }: Partial<Pick<IngressPath, 'path' | 'pathType'>>): string {
  return `${host} ${pathType === 'Exact'} ${path || '/'}`
}

/** Returns the marker if the Ingress is a denial or a copy of one, and otherwise `undefined`. */
export function denialMarkerOf(ingress: Ingress): DenialMarker | undefined {
  return (ingress as { readonly [denialMarker]?: DenialMarker })[denialMarker]
}

/**
 * How closely a denial copies the rejected Ingress:
 *
 * - `whole` keeps the paths, and shortens only a regex that is unusable.
 * - `prefixes` shortens each regex to its literal prefix, in case nginx cannot compile it.
 * - `routed` also shortens them, and omits the host-wide protection. The denial then adds no server block to
 *   nginx.conf, because Lua can serve its paths from the routing table in shared memory.
 */
export type DenialMode = 'whole' | 'prefixes' | 'routed'

/** Returns the denial for a rejected Ingress, or `undefined` if the Ingress is a canary or has no access rules. */
export function buildDenialIfProtected(
  ingress: Ingress,
  context: ProtectionsContext,
  mode: DenialMode = 'whole',
): Ingress | undefined {
  const isProtected = denialMarkerOf(ingress) !== undefined || listDeclaredProtections(ingress, context).length > 0
  if (!isProtected || isCanary(ingress, context)) return undefined
  return buildDenial(ingress, context, mode, mode === 'routed' ? undefined : hostProtectionOf(ingress, context))
}

/**
 * Returns a denial even if no access rules are found, for an Ingress so malformed that they cannot be ruled out. Only a
 * canary gets none. `hostProtection` overrides the host-wide protection that the annotations give.
 */
export function buildStrictDenial(
  ingress: Ingress,
  context: ProtectionsContext,
  hostProtection?: HostProtection,
): Ingress | undefined {
  return isCanary(ingress, context)
    ? undefined
    : buildDenial(ingress, context, 'whole', hostProtection ?? hostProtectionOf(ingress, context))
}

/** Describes the responses that a denial is meant to cause, for use in messages. */
export function describeDenialEffect(denial: Ingress): string {
  const hostProtection = denialMarkerOf(denial)?.hostProtection
  if (hostProtection === undefined) return 'its paths get 503'
  const status = hostProtection === 'server-snippet' ? 503 : 403
  return `all requests for its hosts get ${status}`
}

/** A canary needs no denial, since the access rules of its main Ingress apply. */
export function isCanary(ingress: Ingress, { options }: ProtectionsContext): boolean {
  return flag.parse(annotationTextsOf(ingress, options).get('canary') ?? '') === true
}

/** Returns the certain or possible host-wide protection of an Ingress, if any. */
export function hostProtectionOf(ingress: Ingress, context: ProtectionsContext): HostProtection | undefined {
  return listDeclaredProtections(ingress, context).find(({ ofHost }) => ofHost !== undefined)?.ofHost
}

/** Reports whether an Ingress turns the paths of its hosts into regexes. */
export function usesRegexPaths(ingress: Ingress, { options }: ProtectionsContext): boolean {
  const texts = annotationTextsOf(ingress, options)
  // An invalid `use-regex` value counts as true, because its author may have meant that.
  if (flag.parse(texts.get('use-regex') || 'false') ?? true) return true
  const target = texts.get('rewrite-target')
  const paths = (ingress.spec?.rules ?? []).flatMap(({ http }) => http?.paths ?? [])
  return Boolean(target) && paths.some(({ path }) => target !== '/' || (path || '/') !== '/')
}

function buildDenial(
  ingress: Ingress,
  context: ProtectionsContext,
  mode: DenialMode,
  hostProtection: HostProtection | undefined,
): Ingress {
  const usesRegex = usesRegexPaths(ingress, context)
  const rules = deniedRules(ingress, context, mode, usesRegex)
  // `defaultBackend` is dropped, so that a denial forwards no request to it.
  const { defaultBackend: _, tls = [], ...spec } = ingress.spec ?? {}
  // An Ingress may have been rejected for the number of its certificates, so the denial then has none.
  const validTls = hasTooManyCertificates(ingress) ? [] : tls.filter((entry) => isValidSpec({ tls: [entry] }, context))
  const denial = {
    ...ingress,
    metadata: { ...ingress.metadata, annotations: denialAnnotations(ingress, context, usesRegex) },
    spec: { ...spec, rules, tls: validTls },
    [denialMarker]: { hostProtection },
  }
  return denial
}

/**
 * Reports whether a part of a spec is neither malformed nor looks malicious. Other parts are dropped, so that the
 * denial is not rejected too.
 */
function isValidSpec(spec: IngressSpec, { options }: ProtectionsContext): boolean {
  return findInvalidField({ spec }, options) === undefined
}

/** Returns the rules of a denial: the valid hosts of the rejected Ingress, each with its valid paths. */
export function deniedRules(
  ingress: Ingress,
  context: ProtectionsContext,
  mode: DenialMode,
  usesRegex: boolean,
): readonly IngressRule[] {
  const rules: IngressRule[] = []
  for (const rule of ingress.spec?.rules ?? []) {
    const { http, ...ruleWithoutPaths } = rule
    if (!isValidSpec({ rules: [ruleWithoutPaths] }, context)) continue
    const paths = (http?.paths ?? [])
      .map((path) => deniedPath(path, mode, usesRegex))
      .filter((path) => isValidSpec({ rules: [{ http: { paths: [path] } }] }, context))
    rules.push({ ...rule, http: { paths } })
  }
  return rules
}

/**
 * Returns the annotations of a denial. The controller's annotations are dropped, because any of them may have caused
 * the rejection. Only `use-regex` is set again, so that the paths keep their meaning.
 */
function denialAnnotations(
  { metadata }: Ingress,
  { options }: ProtectionsContext,
  usesRegex: boolean,
): Record<string, string> {
  const prefix = `${options.annotationsPrefix}/`
  const otherAnnotations = Object.entries(metadata?.annotations ?? {}).filter(([key]) => !key.startsWith(prefix))
  return { ...Object.fromEntries(otherAnnotations), ...(usesRegex && { [`${prefix}use-regex`]: 'true' }) }
}

/** Returns the path that a denial has in place of one path of the rejected Ingress. */
function deniedPath(
  { path = '/', pathType = 'Prefix' }: IngressPath,
  mode: DenialMode,
  usesRegex: boolean,
): IngressPath {
  // Remove the names of regex groups. Each name would need an nginx variable, and the host would need its own server
  // block.
  const pattern = withoutCaptureNames(path)
  const isUsable = !usesRegex || (mode === 'whole' && isValidPathRegex(pattern))
  if (isUsable && captureGroupNames(pattern).length === 0) return { path: pattern, pathType }
  // Otherwise deny more: everything under the regex's literal prefix, such as `/api/` for `/api/(.*)`.
  return { path: regexLiteralPrefix(pattern) || '/', pathType }
}
