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
import type { ReadContext } from './drafts.ts'
import { hasTooManyCertificates } from './expanded-size.ts'
import { inspect } from './select.ts'

const marker: unique symbol = Symbol('denial')

/** What a denial does besides answering 503. */
interface Denial {
  /** The Ingress asked for client certificates, which protect its whole hosts. */
  readonly closesHosts: boolean
}

/** The marker of an Ingress that `denialOf` made, or of a copy. */
export function denialIn(ingress: Ingress): Denial | undefined {
  return (ingress as { readonly [marker]?: Denial })[marker]
}

/**
 * The Ingress that denies the paths of a rejected one; `undefined` if that has no access rules.
 *
 * @param form - `prefixes` replaces each regex with the text that it starts with, since nginx may not compile it.
 * `routed` also needs no server block.
 */
export function denialOf(
  ingress: Ingress,
  context: Pick<ReadContext, 'options' | 'settings'>,
  form: 'whole' | 'prefixes' | 'routed' = 'whole',
): Ingress | undefined {
  const prefix = `${context.options.annotationsPrefix}/`
  const all = Object.entries(ingress.metadata?.annotations ?? {})
  const own = new Map(all.flatMap(([key, text]) => (key.startsWith(prefix) ? [[key.slice(prefix.length), text]] : [])))
  if (flag.parse(own.get('canary')?.trim() ?? '') || !hasAccessRules(own, context)) return undefined
  const usesRegex = flag.parse(own.get('use-regex')?.trim() ?? '') || own.has('rewrite-target')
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
  const kept = all.filter(([key]) => !key.startsWith(prefix))
  const denial = {
    ...ingress,
    metadata: {
      ...ingress.metadata,
      annotations: { ...Object.fromEntries(kept), ...(usesRegex && { [`${prefix}use-regex`]: 'true' }) },
    },
    spec: { ...spec, rules, tls: hasTooManyCertificates(ingress) ? [] : tls.filter((one) => isValid({ tls: [one] })) },
    [marker]: { closesHosts: own.has('auth-tls-secret') && form !== 'routed' },
  }
  return denial
}

const accessAnnotations: ReadonlySet<string> = new Set(
  annotations
    .filter(({ group, protective }) => group === 'access' && protective)
    .flatMap(({ names }) => names)
    .filter((name) => name !== 'enable-global-auth'),
)

function hasAccessRules(own: ReadonlyMap<string, string>, { settings }: Pick<ReadContext, 'settings'>): boolean {
  const hasGlobalAuth = settings['global-auth-url'] !== '' && flag.parse(own.get('enable-global-auth') ?? '') !== false
  return (
    hasGlobalAuth ||
    settings['whitelist-source-range'].length > 0 ||
    [...own].some(
      ([name, text]) => accessAnnotations.has(name) || (name.endsWith('-snippet') && restrictsAccess.test(text)),
    )
  )
}
