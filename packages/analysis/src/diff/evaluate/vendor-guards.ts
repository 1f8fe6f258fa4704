// Guesses which filters and policies protect a rule of a Gateway API route whose controller Kubewire cannot simulate.
// Each becomes a guard: a named protection that `diff` reports as lost if the new manifests lack it.

import { type ObjectRef, printRef, refOf } from '@kubewire/kube-model'
import type { ResolvedListener, RouteFilter } from '@kubewire/kube-model/gateway'
import { attachedPolicies, isAccessPolicy } from '../../input/attached-policies.ts'
import { routeManifest } from '../../input/gateway-input.ts'
import type { Input } from '../../input/input.ts'
import type { Guard } from './answer.ts'

/**
 * Returns a guard for each vendor policy that is attached to a rule, its route, its listener or its Gateway, and that
 * appears to control access or limit requests. `index` is the rule's position in the route's `spec.rules`.
 */
export function vendorPolicyGuards(
  input: Input,
  gateway: ObjectRef,
  listener: ResolvedListener,
  route: ObjectRef,
  index: number,
): readonly Guard[] {
  const ruleName = routeManifest(input.snapshot, route)?.spec?.rules?.[index]?.name ?? ''
  return [...attachedPolicies(input, route, ruleName), ...attachedPolicies(input, gateway, listener.object.name)]
    .filter(
      (policy) => isAccessPolicy(policy) || /"(?:access|rateLimit|clientValidation)"/.test(JSON.stringify(policy)),
    )
    .map((policy) => ({ name: printRef(refOf(policy)), isUnevaluated: true }))
}

/** Returns a guard for each `extensionRef` filter of a rule, because a vendor's filter may be a protection. */
export function vendorFilterGuards(input: Input, route: ObjectRef, index: number): readonly Guard[] {
  return routeRuleFilters(input, route, index).flatMap(({ extensionRef }) =>
    extensionRef ? { name: `filter ${extensionRef.kind} ${extensionRef.name}`, isUnevaluated: true } : [],
  )
}

/** Returns the guards of `vendorFilterGuards`, and one more if the rule has an ExternalAuth filter. */
export function routeFilterGuards(input: Input, route: ObjectRef, index: number): readonly Guard[] {
  const hasExternalAuth = routeRuleFilters(input, route, index).some(({ externalAuth }) => externalAuth !== undefined)
  return [...vendorFilterGuards(input, route, index), ...(hasExternalAuth ? [{ name: 'filter ExternalAuth' }] : [])]
}

/** Returns the filters of a route's rule and of its backends. */
export function routeRuleFilters({ snapshot }: Input, route: ObjectRef, index: number): readonly RouteFilter[] {
  const { filters = [], backendRefs = [] } = routeManifest(snapshot, route)?.spec?.rules?.[index] ?? {}
  return [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])]
}
