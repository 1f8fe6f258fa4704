// Builds a "denial": a synthetic Ingress that takes the place of a rejected one, if that one has access rules such as
// authentication or an allow list. Without it, requests could fall through to another Ingress that lacks those rules.
//
// A denial has the paths of the rejected Ingress, and a marker. The code that builds nginx's locations finds the marker
// with `denialMarkerOf`, and makes those paths return 503.

import type { Ingress, IngressPath } from '@kubewire/kube-model'
import { captureGroupNames } from '../../language/syntax/snippet.ts'
import { regexLiteralPrefix } from '../../language/values/literal-start.ts'
import { flag } from '../../language/values/values.ts'
import { withoutCaptureNames } from '../annotations/captures.ts'
import { isValidPathRegex } from '../annotations/rewrite.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { ExtendedOptions } from '../model/extended-options.ts'
import { declaresProtection, isAccessAnnotation } from '../protections/sources.ts'
import type { ReadContext } from './drafts.ts'
import { hasTooManyCertificates } from './expanded-size.ts'
import { findInvalidField } from './inspect-ingress.ts'

/** The key that marks an Ingress as a denial. A symbol survives copying, and cannot come from the cluster. */
const denialMarker: unique symbol = Symbol('denial')

/**
 * The host-wide protection that a rejected Ingress had, which determines what else its denial blocks:
 *
 * - `client-certificates`: every request for the host gets 403.
 * - `server-snippet`: the snippet is replaced with one that returns 503. A host uses the `server-snippet` of only its
 *   first Ingress that has one, so the replacement has no effect if another Ingress comes first.
 */
export type HostProtection = 'client-certificates' | 'server-snippet'

/** The marker on a denial. `hostProtection` is set if it blocks whole hosts as well as its paths. */
interface DenialMarker {
  readonly hostProtection: HostProtection | undefined
}

/** Returns the marker if the Ingress is a denial or a copy of one, and otherwise `undefined`. */
export function denialMarkerOf(ingress: Ingress): DenialMarker | undefined {
  return (ingress as { readonly [denialMarker]?: DenialMarker })[denialMarker]
}

type DenialContext = Pick<ReadContext, 'settings'> & {
  readonly options: ControllerOptions & Partial<Pick<ExtendedOptions, 'extraFamilies'>>
}

/**
 * How closely a denial copies the rejected Ingress:
 *
 * - `whole` keeps the paths, and shortens only a regex that is unusable.
 * - `prefixes` shortens each regex to its literal prefix, in case nginx cannot compile it.
 * - `routed` also shortens them, and omits the host-wide protection. The denial then adds no server block to
 *   nginx.conf, because Lua can serve its paths from the routing table in shared memory.
 */
type DenialMode = 'whole' | 'prefixes' | 'routed'

/** Returns the denial for a rejected Ingress, or `undefined` if the Ingress is a canary or has no access rules. */
export function buildDenialIfProtected(
  ingress: Ingress,
  context: DenialContext,
  mode: DenialMode = 'whole',
): Ingress | undefined {
  const annotationValues = controllerAnnotations(ingress, context)
  if (isCanary(annotationValues)) return undefined
  if (!declaresProtection(annotationValues, context.settings, context.options.extraFamilies)) return undefined
  return buildDenial(ingress, context, mode, mode === 'routed' ? undefined : hostProtectionOf(ingress, context))
}

/**
 * Returns a denial even if no access rules are found, for an Ingress so malformed that they cannot be ruled out. Only a
 * canary gets none. `hostProtection` overrides the host-wide protection that the annotations give.
 */
export function buildStrictDenial(
  ingress: Ingress,
  context: DenialContext,
  hostProtection?: HostProtection,
): Ingress | undefined {
  const annotationValues = controllerAnnotations(ingress, context)
  return isCanary(annotationValues)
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

/**
 * Reports whether the annotations define a canary. A canary needs no denial, since the access rules of its main Ingress
 * apply.
 */
function isCanary(annotationValues: ReadonlyMap<string, string>): boolean {
  return flag.parse(annotationValues.get('canary')?.trim() ?? '') === true
}

/** Returns the annotations that have the controller's prefix, keyed by name without that prefix. */
function controllerAnnotations({ metadata }: Ingress, { options }: DenialContext): ReadonlyMap<string, string> {
  const prefix = `${options.annotationsPrefix}/`
  const annotationValues = Object.entries(metadata?.annotations ?? {}).filter(([key]) => key.startsWith(prefix))
  return new Map(annotationValues.map(([key, text]) => [key.slice(prefix.length), text]))
}

/**
 * Returns the host-wide protection of an Ingress, if any. If snippets are disabled, a `server-snippet` never protected
 * the host, so it must not block it now.
 */
export function hostProtectionOf(ingress: Ingress, context: DenialContext): HostProtection | undefined {
  const annotationValues = controllerAnnotations(ingress, context)
  if (annotationValues.has('auth-tls-secret')) return 'client-certificates'
  const restrictsHost =
    context.settings['allow-snippet-annotations'] &&
    isAccessAnnotation('server-snippet', annotationValues.get('server-snippet') ?? '')
  return restrictsHost ? 'server-snippet' : undefined
}

function buildDenial(
  ingress: Ingress,
  context: DenialContext,
  mode: DenialMode,
  hostProtection: HostProtection | undefined,
): Ingress {
  const annotationValues = controllerAnnotations(ingress, context)
  // An invalid `use-regex` value counts as true, because its author may have meant that.
  const isRegexEnabled = flag.parse(annotationValues.get('use-regex')?.trim() || 'false') ?? true
  const usesRegex = isRegexEnabled || annotationValues.has('rewrite-target')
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

type IngressSpec = NonNullable<Ingress['spec']>
type IngressRule = NonNullable<IngressSpec['rules']>[number]

/**
 * Reports whether a part of a spec is neither malformed nor looks malicious. Other parts are dropped, so that the
 * denial is not rejected too.
 */
function isValidSpec(spec: IngressSpec, { options }: DenialContext): boolean {
  return findInvalidField({ spec }, options) === undefined
}

/** Returns the rules of a denial: the valid hosts of the rejected Ingress, each with its valid paths. */
function deniedRules(
  ingress: Ingress,
  context: DenialContext,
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
  { options }: DenialContext,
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
