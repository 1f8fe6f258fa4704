// Builds a "closed version": a synthetic Ingress that takes the place of a rejected one, if that one has access rules
// such as authentication or an allow list. Without it, requests could fall through to another Ingress that lacks those
// rules.
//
// A closed version has the paths of the rejected Ingress, and a marker. apply-closed-version.ts makes those paths
// return 503.

import type { Ingress, IngressPath } from '@kubewire/kube-model'
import { captureGroupNames } from '../../language/syntax/snippet.ts'
import { regexLiteralPrefix } from '../../language/values/literal-start.ts'
import { flag } from '../../language/values/values.ts'
import { isCanary } from '../annotations/canary.ts'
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

/** The key that marks an Ingress as a closed version. A symbol survives copying, and cannot come from the cluster. */
export const closedMarker: unique symbol = Symbol('closed version')

type IngressSpec = NonNullable<Ingress['spec']>
type IngressRule = NonNullable<IngressSpec['rules']>[number]

export interface ClosedMarker {
  /**
   * Set if the closed version closes whole hosts as well as its paths:
   *
   * - `client-certificates`: every request for the host gets 403.
   * - `server-snippet`: the snippet is replaced with one that returns 503. A host uses the `server-snippet` of only its
   *   first Ingress that has one, so the replacement has no effect if another Ingress comes first.
   * - `extension`: every request for the host gets 503, whatever its other Ingresses have.
   */
  readonly hostProtection: HostProtection | undefined
  /**
   * Set if the closed version has the host settings of a last good version. It says which version each name comes from.
   */
  readonly versions?: {
    readonly lastGoodHosts: ReadonlySet<string>
    /** Whether an extension protected `lastGoodHosts`. Its annotations are not kept, so those hosts are closed too. */
    readonly closesLastGoodHosts: boolean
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

/** Returns the marker if the Ingress is a closed version or a copy of one, and otherwise `undefined`. */
export function closedMarkerOf(ingress: Ingress): ClosedMarker | undefined {
  return (ingress as { readonly [closedMarker]?: ClosedMarker })[closedMarker]
}

/**
 * How closely a closed version copies the rejected Ingress:
 *
 * - `whole` keeps the paths, and shortens only a regex that is unusable.
 * - `prefixes` shortens each regex to its literal prefix, in case nginx cannot compile it.
 * - `routed` also shortens them, and omits the host-wide protection. The closed version then adds no server block to
 *   nginx.conf, because Lua can serve its paths from the routing table in shared memory. An extension's
 *   protection stays, since its server blocks do not count against the limit.
 */
export type ClosingMode = 'whole' | 'prefixes' | 'routed'

/**
 * Returns the closed version for a rejected Ingress, or `undefined` if the Ingress is a canary or has no access rules.
 */
export function buildClosedVersionIfProtected(
  ingress: Ingress,
  context: ProtectionsContext,
  mode: ClosingMode = 'whole',
): Ingress | undefined {
  const isProtected = closedMarkerOf(ingress) !== undefined || listDeclaredProtections(ingress, context).length > 0
  // A canary needs no closed version, since the access rules of its main Ingress apply.
  if (!isProtected || isCanary(ingress, context.options.annotationsPrefix)) return undefined
  const hostProtection = closedMarkerOf(ingress)?.hostProtection ?? hostProtectionOf(ingress, context)
  const isOmitted = mode === 'routed' && hostProtection !== 'extension'
  return buildClosedVersion(ingress, context, mode, isOmitted ? undefined : hostProtection)
}

/**
 * Returns a closed version even if no access rules are found, for an Ingress so malformed that they cannot be ruled
 * out. Only a canary gets none. `hostProtection` overrides the host-wide protection that the annotations give.
 */
export function buildStrictClosedVersion(
  ingress: Ingress,
  context: ProtectionsContext,
  hostProtection?: HostProtection,
): Ingress | undefined {
  return isCanary(ingress, context.options.annotationsPrefix)
    ? undefined
    : buildClosedVersion(ingress, context, 'whole', hostProtection ?? hostProtectionOf(ingress, context))
}

/** Describes the responses that a closed version is meant to cause, for use in messages. */
export function describeClosedVersion(closedVersion: Ingress): string {
  const hostProtection = closedMarkerOf(closedVersion)?.hostProtection
  if (hostProtection === undefined) return 'its paths get 503'
  return `all requests for its hosts get ${closedHostStatus(hostProtection)}`
}

export function closedHostStatus(hostProtection: HostProtection): 403 | 503 {
  return hostProtection === 'client-certificates' ? 403 : 503
}

/** Returns the certain or possible host-wide protection of an Ingress, if any. An extension's comes first. */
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

function buildClosedVersion(
  ingress: Ingress,
  context: ProtectionsContext,
  mode: ClosingMode,
  hostProtection: HostProtection | undefined,
): Ingress {
  const usesRegex = usesRegexPaths(ingress, context)
  const rules = closedRules(ingress, context, mode, usesRegex)
  // `defaultBackend` is dropped, so that a closed version forwards no request to it.
  const { defaultBackend: _, tls = [], ...spec } = ingress.spec ?? {}
  // An Ingress may have been rejected for the number of its certificates, so the closed version then has none.
  const validTls = hasTooManyCertificates(ingress) ? [] : tls.filter((entry) => isValidSpec({ tls: [entry] }, context))
  const closedVersion = {
    ...ingress,
    metadata: { ...ingress.metadata, annotations: closedAnnotations(ingress, context, usesRegex) },
    spec: { ...spec, rules, tls: validTls },
    [closedMarker]: { hostProtection },
  }
  return closedVersion
}

/**
 * Reports whether a part of a spec is neither malformed nor looks malicious. Other parts are dropped, so that the
 * closed version is not rejected too.
 */
function isValidSpec(spec: IngressSpec, { options }: ProtectionsContext): boolean {
  return findInvalidField({ spec }, options) === undefined
}

/** Returns the rules of a closed version: the valid hosts of the rejected Ingress, each with its valid paths. */
export function closedRules(
  ingress: Ingress,
  context: ProtectionsContext,
  mode: ClosingMode,
  usesRegex: boolean,
): readonly IngressRule[] {
  const { rules: ownRules = [], defaultBackend } = ingress.spec ?? {}
  // Without rules, the default backend is served by the catch-all server, which the extension then protects.
  const isCatchAll = ownRules.length === 0 && defaultBackend !== undefined && !context.options.disableCatchAll
  if (isCatchAll && hostProtectionOf(ingress, context) === 'extension') return [{ http: { paths: [] } }]
  const rules: IngressRule[] = []
  for (const rule of ownRules) {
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
 * Returns the annotations of a closed version. The controller's annotations are dropped, because any of them may have
 * caused the rejection. Only `use-regex` is set again, so that the paths keep their meaning.
 */
function closedAnnotations(
  { metadata }: Ingress,
  { options }: ProtectionsContext,
  usesRegex: boolean,
): Record<string, string> {
  const prefix = `${options.annotationsPrefix}/`
  const otherAnnotations = Object.entries(metadata?.annotations ?? {}).filter(([key]) => !key.startsWith(prefix))
  return { ...Object.fromEntries(otherAnnotations), ...(usesRegex && { [`${prefix}use-regex`]: 'true' }) }
}

/** Returns the path that a closed version has in place of one path of the rejected Ingress. */
function deniedPath(
  { path = '/', pathType = 'Prefix' }: IngressPath,
  mode: ClosingMode,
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
