// Restricts `explain` to one backend of a rule, so that the verdict says whether that backend is reached.
//
// A *backend ID* names a backend of a rule, such as `HTTPRoute shop/web rule 0 shop/api:80`. An Ingress path has one
// backend, so its ID is the Ingress and the path.

import { type ObjectRef, printRef } from '@kubewire/kube-model'
import type { GatewayReference } from '@kubewire/kube-model/gateway'
import type { Optional } from '@kubewire/kube-model/internal'
import { unsimulated } from '../../cluster/doubt-reason.ts'
import type { ExplainContext } from '../explain-context.ts'
import { type EngineHop, type Hop, unknownHop } from '../hop.ts'
import type { RouteResult } from '../plan.ts'
import type { EntryPointOptions } from '../service/chosen-entry-point.ts'

export const ingressBackendId = (ingress: ObjectRef, path: string): string => `${printRef(ingress)} ${path}`

/** @param ruleIndex - undefined for a TLS, TCP or UDP route, whose rules all get the same connections */
export function routeBackendId(
  route: ObjectRef,
  ruleIndex: number | undefined,
  backend: Optional<GatewayReference>,
): string {
  const { namespace = route.namespace, name, port } = backend
  return `${printRef(route)}${ruleIndex === undefined ? '' : ` rule ${ruleIndex}`} ${namespace}/${name}:${port}`
}

function chosenIds({ options }: ExplainContext): readonly string[] {
  const { backendIds = [] }: EntryPointOptions = options
  return backendIds
}

/** Keeps the branches of the chosen backend, or all of them if it has none. */
export function keepChosenBackend<T>(
  context: ExplainContext,
  branches: readonly T[],
  idOf: (branch: T, index: number) => string | undefined,
): readonly T[] {
  const ids = chosenIds(context)
  const chosen = ids.length === 0 ? [] : branches.filter((branch, index) => ids.includes(idOf(branch, index) ?? ''))
  return chosen.length > 0 ? chosen : branches
}

/** Notes on the first hop whether the rule that matches the request has the chosen backend. */
export function withRuleBackends<T extends Pick<RouteResult, 'plan'>>(
  context: ExplainContext,
  result: T,
  listIds: () => readonly string[],
): T {
  const ids = chosenIds(context)
  const [first] = result.plan
  if (ids.length === 0 || first === undefined || !('verdict' in first)) return result
  const hop: EngineHop = { ...first, isOtherRule: !listIds().some((id) => ids.includes(id)) }
  return { ...result, plan: result.plan.with(0, hop) }
}

/** Reports whether the request, after any redirects, goes to a rule that lacks the chosen backend. */
export function goesToOtherRule(hops: readonly EngineHop[]): boolean {
  return hops.findLast(({ isOtherRule }) => isOtherRule !== undefined)?.isOtherRule === true
}

/** Makes the verdict `unknown` if the request goes to another rule, whatever that rule answers. */
export function unlessOtherRule(hops: readonly EngineHop[]): readonly Hop[] {
  if (!goesToOtherRule(hops)) return hops
  const upToRule = hops.slice(0, hops.findLastIndex(({ isOtherRule }) => isOtherRule) + 1)
  const { what = '', objects = [] } = upToRule.at(-1) ?? {}
  const doubt: EngineHop = unknownHop('route', {
    what: `this request goes to another rule: ${what}`,
    object: objects.at(-1),
    reason: unsimulated('sample request'),
    fix: 'try a request that only the intended rule matches',
  })
  return upToRule.with(-1, { ...doubt, isOtherRule: true })
}
