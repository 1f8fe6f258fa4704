// What stands in for a rejected Ingress that has access rules. Its paths answer 503, where they would otherwise fall
// through to another Ingress that lacks those rules.

import type { Ingress, IngressPath } from '@kubewire/kube-model'
import { namedGroups } from '../../language/syntax/snippet.ts'
import { literalStart } from '../../language/values/literal-start.ts'
import { flag } from '../../language/values/values.ts'
import { withoutCaptureNames } from '../annotations/captures.ts'
import { annotations } from '../annotations/registry.ts'
import { isUsablePattern } from '../annotations/rewrite.ts'
import { restrictsAccess } from '../config-map/security.ts'
import type { ControllerOptions } from '../flags/controller-options.ts'
import type { ReadContext } from './drafts.ts'
import { hasTooManyCertificates } from './expanded-size.ts'
import { inspect } from './select.ts'

const marker: unique symbol = Symbol('denial')

/**
 * What of its hosts a rejected Ingress protected, besides its paths. Client certificates apply to every request, which
 * now gets 403. A server-snippet applies only if it is the host's first, and is replaced by one that answers 503.
 */
export type HostGuard = 'client-certificates' | 'server-snippet'

/** What a denial does besides answering 503. */
interface Denial {
  readonly hostGuard: HostGuard | undefined
}

/** The marker of an Ingress that `denialOf` made, or of a copy. */
export function denialIn(ingress: Ingress): Denial | undefined {
  return (ingress as { readonly [marker]?: Denial })[marker]
}

type Context = Pick<ReadContext, 'settings'> & { readonly options: ControllerOptions }
type Form = 'whole' | 'prefixes' | 'routed'

/**
 * The Ingress that denies the paths of a rejected one; `undefined` if that has no access rules.
 *
 * @param form - `prefixes` replaces each regex with the text that it starts with, since nginx may not compile it.
 * `routed` also needs no server block.
 */
export function denialOf(ingress: Ingress, context: Context, form: Form = 'whole'): Ingress | undefined {
  const own = ownAnnotations(ingress, context)
  if (isCanary(own) || !hasAccessRules(own, context)) return undefined
  return buildDenial(ingress, context, form, form === 'routed' ? undefined : hostGuardOf(ingress, context))
}

/** The denial of an Ingress of which it cannot be told whether it has access rules. */
export function strictDenialOf(ingress: Ingress, context: Context, guard?: HostGuard): Ingress | undefined {
  const own = ownAnnotations(ingress, context)
  return isCanary(own) ? undefined : buildDenial(ingress, context, 'whole', guard ?? hostGuardOf(ingress, context))
}

/** What clients get from a denial, for messages. */
export function effectOfDenial(denial: Ingress): string {
  const guard = denialIn(denial)?.hostGuard
  if (guard === undefined) return 'its paths get 503'
  return `all requests for its hosts get ${guard === 'server-snippet' ? 503 : 403}`
}

/** A canary has the access rules of its main Ingress. */
function isCanary(own: ReadonlyMap<string, string>): boolean {
  return flag.parse(own.get('canary')?.trim() ?? '') === true
}

/** By name, without the prefix. */
function ownAnnotations({ metadata }: Ingress, { options }: Context): ReadonlyMap<string, string> {
  const prefix = `${options.annotationsPrefix}/`
  const own = Object.entries(metadata?.annotations ?? {}).filter(([key]) => key.startsWith(prefix))
  return new Map(own.map(([key, text]) => [key.slice(prefix.length), text]))
}

/** Where the administrator allows no snippets, a server-snippet never protected a host, and must not close it. */
export function hostGuardOf(ingress: Ingress, context: Context): HostGuard | undefined {
  const own = ownAnnotations(ingress, context)
  if (own.has('auth-tls-secret')) return 'client-certificates'
  const isGuard = context.settings['allow-snippet-annotations'] && restrictsAccess.test(own.get('server-snippet') ?? '')
  return isGuard ? 'server-snippet' : undefined
}

function buildDenial(ingress: Ingress, context: Context, form: Form, hostGuard: HostGuard | undefined): Ingress {
  const prefix = `${context.options.annotationsPrefix}/`
  const own = ownAnnotations(ingress, context)
  // An invalid use-regex may have meant true.
  const usesRegex = flag.parse(own.get('use-regex')?.trim() || 'false') !== false || own.has('rewrite-target')
  const isValid = (spec: NonNullable<Ingress['spec']>): boolean => inspect({ spec }, context.options) === undefined
  const denied = ({ path = '/', pathType = 'Prefix' }: IngressPath): IngressPath => {
    // Names of groups would cost a variable each, and a server block.
    const pattern = withoutCaptureNames(path)
    const isKept = namedGroups(pattern).length === 0 && (!usesRegex || (form === 'whole' && isUsablePattern(pattern)))
    return { path: isKept ? pattern : literalStart(pattern) || '/', pathType }
  }
  const rules = (ingress.spec?.rules ?? [])
    .map((rule) => ({ ...rule, http: { paths: (rule.http?.paths ?? []).map(denied) } }))
    .filter(({ http: _, ...rule }) => isValid({ rules: [rule] }))
    .map((rule) => ({
      ...rule,
      http: { paths: rule.http.paths.filter((one) => isValid({ rules: [{ http: { paths: [one] } }] })) },
    }))
  const { defaultBackend: _, tls = [], ...spec } = ingress.spec ?? {}
  const kept = Object.entries(ingress.metadata?.annotations ?? {}).filter(([key]) => !key.startsWith(prefix))
  const denial = {
    ...ingress,
    metadata: {
      ...ingress.metadata,
      annotations: { ...Object.fromEntries(kept), ...(usesRegex && { [`${prefix}use-regex`]: 'true' }) },
    },
    spec: { ...spec, rules, tls: hasTooManyCertificates(ingress) ? [] : tls.filter((one) => isValid({ tls: [one] })) },
    [marker]: { hostGuard },
  }
  return denial
}

const accessAnnotations: ReadonlySet<string> = new Set(
  annotations
    .filter(({ group, protective }) => group === 'access' && protective)
    .flatMap(({ names }) => names)
    .filter((name) => name !== 'enable-global-auth'),
)

/** Whether an annotation, named without its prefix, restricts access. */
export function isAccessAnnotation(name: string, text: string): boolean {
  return accessAnnotations.has(name) || (name.endsWith('-snippet') && restrictsAccess.test(text))
}

function hasAccessRules(own: ReadonlyMap<string, string>, { settings }: Pick<ReadContext, 'settings'>): boolean {
  const hasGlobalAuth = settings['global-auth-url'] !== '' && flag.parse(own.get('enable-global-auth') ?? '') !== false
  return (
    hasGlobalAuth ||
    settings['whitelist-source-range'].length > 0 ||
    [...own].some(([name, text]) => isAccessAnnotation(name, text))
  )
}
