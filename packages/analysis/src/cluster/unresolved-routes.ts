// Doubts a denial if a routing object may serve the request once its placeholders have values.

import { type Ingress, type KubeObject, printRef, refOf } from '@kubewire/kube-model'
import { memoizeByIdentity, once } from '@kubewire/kube-model/internal'
import type { Decision } from '@kubewire/nginx-gen/internal'
import { printObjectRef } from '../input/environments.ts'
import { gatewayRoutesOf } from '../input/gateway-input.ts'
import type { Input, InternalInput, RulePattern } from '../input/input.ts'
import { variablesIn } from '../input/repository-files.ts'
import { listRulePatterns, listVendorHosts, placementOf } from '../input/rule-patterns.ts'
import { vendorRoutesIn } from '../input/vendor-objects.ts'
import { type Doubt, type KnownObjects, variableDoubt } from './doubt.ts'
import { invalidField, missingObject } from './doubt-reason.ts'

/**
 * Matches the whole of a placeholder that `placeholderPattern` detects, but not a regex's named group. A match includes
 * the text between two `{{ }}`, which may be conditional.
 */
const placeholder = /\{[{%].{0,253}[%}]\}|\$\{[^}]{0,253}\}+|\$\([A-Z]\w+\)|\$[A-Z]\w+|(?<!\?P?)<[A-Z][\w-]+>/

interface UnresolvedRule extends Omit<RulePattern, 'paths'> {
  readonly name: string
  readonly doubt: Doubt
  readonly placement: Ingress | undefined
  /** Absent if the host has a placeholder or the object is skipped. Any path may then be served. */
  readonly path?: string
  /** Whether its object is skipped as a template, which need not be deployed. */
  readonly isTemplate?: boolean
}

function doubtAbout(name: string, text: string): Doubt {
  if (variablesIn(text).length > 0) return variableDoubt({ name })
  const what = `${name} has a placeholder in ${text}, and may change the answer`
  return { what, reason: invalidField('variable'), fix: 'replace it with its value' }
}

const templateDoubt = (name: string): Doubt => ({
  what: `${name} is a template that is not rendered, and may change the answer`,
  reason: missingObject({ kind: 'directory', name }, { name: 'complete' }),
  fix: 'render it, or leave it out',
})

/** A placeholder in one rule may get the whole object rejected, so its other rules count too. */
function rulesOfReadObject(object: KubeObject): readonly UnresolvedRule[] {
  const patterns = listRulePatterns(object)
  const text = patterns.flatMap(({ host, paths }) => [host, ...paths]).find((one) => placeholder.test(one))
  if (text === undefined) return []
  const name = printObjectRef(object)
  const shared = { name, doubt: doubtAbout(name, text), placement: placementOf(object) }
  return patterns.flatMap(({ paths, ...rule }) =>
    placeholder.test(rule.host) ? { ...rule, ...shared } : paths.map((path) => ({ ...rule, ...shared, path })),
  )
}

const unresolvedRulesOf = memoizeByIdentity(
  ({ skipped = [], objects, snapshot }: InternalInput): readonly UnresolvedRule[] => {
    const routesOf = once(() =>
      Map.groupBy(
        gatewayRoutesOf(snapshot).flatMap((route) =>
          (route.spec?.parentRefs ?? []).map(
            ({ kind = 'Gateway', name, namespace = refOf(route).namespace ?? '' }) => ({
              route,
              parent: printRef({ kind, name, namespace }),
            }),
          ),
        ),
        ({ parent }) => parent,
      ),
    )
    const ofSkipped = skipped.flatMap(({ name, hasVariables, rulePatterns, placement, hosts = [] }) => {
      if (rulePatterns === undefined) return []
      // The routes of a skipped Gateway are read, but not served.
      const ofRoutes = (routesOf().get(name) ?? []).flatMap(({ route }) => listRulePatterns(route))
      const doubt = hasVariables ? variableDoubt({ name }) : templateDoubt(name)
      // A name under `tls` may be that of a `www` redirect.
      const named = rulePatterns.length > 0 ? hosts.map((host) => ({ host, isFallback: false })) : []
      return [...rulePatterns, ...named, ...ofRoutes].map((rule) => ({
        ...rule,
        name,
        doubt,
        placement,
        isTemplate: !hasVariables,
      }))
    })
    return [...ofSkipped, ...objects.flatMap(rulesOfReadObject)]
  },
)

export interface DeniedRequest {
  readonly host: string
  /** Absent if the denial does not depend on the path. */
  readonly path?: string | undefined
  /** What the simulated nginx does with a request for an Ingress. */
  readonly decision?: Decision | undefined
  /** Reports whether the denial holds for another Ingress too, given its class and annotations. */
  readonly alsoCovers?: ((placement: Ingress) => boolean) | undefined
}

/** Returns a doubt for each Ingress, Gateway or route that may serve the request. */
export function unresolvedRouteDoubts(
  { input, isComplete }: KnownObjects,
  { host, path, decision, alsoCovers }: DeniedRequest,
): readonly Doubt[] {
  const server = decision?.server?.host
  // An alias has the paths of its server.
  const isOfAlias = server !== undefined && server !== host && /^[a-z\d]/.test(server)
  const mayTakeHost = ({ host: pattern, isFallback }: UnresolvedRule): boolean =>
    isFallback
      ? server !== host && mayStandFor(pattern, host)
      : mayStandFor(pattern, host) || (isOfAlias && mayStandFor(pattern, server))
  const isProtected =
    decision?.kind === 'needs-credentials' || (decision?.kind === 'denied' && decision.by === 'address')
  const protecting = isProtected ? decision.location?.route.ingress : undefined
  // The other paths of the protecting Ingress have the same protection.
  const mayTakePath = ({ name, path: pattern }: UnresolvedRule): boolean =>
    pattern === undefined ||
    (path !== undefined && mayMatchPath(pattern, path) && !(protecting && name === printRef(protecting)))
  const rules = unresolvedRulesOf(input).filter(
    (rule) =>
      !(isComplete && rule.isTemplate) &&
      mayTakeHost(rule) &&
      mayTakePath(rule) &&
      !(rule.placement && alsoCovers?.(rule.placement)),
  )
  return [...new Map(rules.map(({ name, doubt }) => [name, doubt])).values()]
}

const unresolvedVendorHostsOf = memoizeByIdentity((objects: Input['objects']) =>
  vendorRoutesIn(objects).flatMap((object) =>
    listVendorHosts(object).flatMap((pattern) => (placeholder.test(pattern) ? { object, pattern } : [])),
  ),
)

/** Looks for a route of another product, to which public DNS may point the host. */
export function findUnresolvedVendorRoute({ objects }: Input, host: string): Doubt | undefined {
  const found = unresolvedVendorHostsOf(objects).find(({ pattern }) => mayStandFor(pattern, host))
  return found && doubtAbout(printObjectRef(found.object), found.pattern)
}

const anyText = new RegExp(String.raw`\*|${placeholder.source}`)

/** A wildcard or placeholder stands for any text, and a regex, which starts with `~`, for any host. */
function mayStandFor(pattern: string, host: string): boolean {
  if (pattern.startsWith('~')) return true
  const [start = '', ...rest] = pattern.split(anyText).map((part) => part.toLowerCase())
  if (rest.length === 0) return host === start
  let position = start.length
  for (const part of rest.slice(0, -1)) {
    position = host.indexOf(part, position)
    if (position === -1) return false
    position += part.length
  }
  return host.startsWith(start) && host.slice(position).endsWith(rest.at(-1) ?? '')
}

/** Compares the text before the first placeholder. The pattern may be a regex, in which `.` is any character. */
function mayMatchPath(pattern: string, path: string): boolean {
  const [start = ''] = pattern.split(placeholder)
  const hasAlternative = pattern.replaceAll(/\([^()\\[]*\)/g, '').includes('|')
  if (!/^[\w./-]*$/.test(start) || hasAlternative || /%|\/\/|\/\.\.?(?:\/|$)/.test(path)) return true
  const requested = path.toLowerCase()
  return [...start.toLowerCase().replace(/\/$/, '')].every((one, index) => one === '.' || one === requested[index])
}
