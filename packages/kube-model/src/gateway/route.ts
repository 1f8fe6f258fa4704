// Resolves one Gateway API route: the listeners that it attaches to, its rules, and its conditions for each parent.
// It also lists a route's hostnames and Services. A `Fault` is the reason and message of a failed condition.

import type { GatewayReference } from '../objects/gateway.ts'
import type { GatewayRoute, RouteRule } from '../objects/gateway-route.ts'
import { type ObjectRef, refOf } from '../objects/meta.ts'
import { findAcceptingListeners } from './attach.ts'
import { resolveBackend } from './backends.ts'
import { buildCondition, conditionIfError, type Fault, isFault, unsupportedValueError } from './conditions.ts'
import { anyHostname, servedHostnames } from './hostnames.ts'
import type { AttachableListener } from './parent-listeners.ts'
import { type GatewayResolverContext, parentKey, referencedObjectRef } from './references.ts'
import type { ResolvedRoute } from './resolution.ts'
import { isStreamRouteKind, isTerminatingTlsListener } from './route-kinds.ts'
import type { RuleLookups } from './rule-targets.ts'
import { type RouteRules, resolveHttpAndGrpcRules, resolveStreamRules } from './rules.ts'
import type { BackendTlsPolicyIndex } from './tls-policies.ts'

/** The objects and options with which a route is resolved, including the BackendTLSPolicies. */
export interface RouteResolverContext extends GatewayResolverContext {
  readonly tlsPolicies: BackendTlsPolicyIndex
}

/** A resolved route, and the listeners that serve it. */
export interface AttachedRoute {
  readonly route: ResolvedRoute
  readonly listeners: readonly AttachableListener[]
}

/** Returns a route's hostnames, or `*` if it has none. */
function routeHostnames({ spec }: GatewayRoute): readonly string[] {
  return Array.isArray(spec?.hostnames) && spec.hostnames.length > 0 ? spec.hostnames : [anyHostname]
}

/** Returns the Services that a well-formed route refers to as backends, mirrors or auth services. */
export function routeServices(route: GatewayRoute): readonly (ObjectRef & { readonly port: number | undefined })[] {
  return (route.spec?.rules ?? [])
    .flatMap(backendRefsOf)
    .filter(({ name }) => name !== undefined)
    .map((reference) => ({ ...referencedObjectRef(refOf(route), reference, 'Service'), port: reference.port }))
}

/** Returns a rule's backendRefs, followed by those in its RequestMirror and ExternalAuth filters. */
function backendRefsOf({ filters = [], backendRefs = [] }: RouteRule): readonly GatewayReference[] {
  const allFilters = [...filters, ...backendRefs.flatMap((backendRef) => backendRef.filters ?? [])]
  const filterBackends = allFilters.flatMap(
    ({ requestMirror, externalAuth }) => (requestMirror ?? externalAuth)?.backendRef ?? [],
  )
  return [...backendRefs, ...filterBackends]
}

/** For one parentRef: the listeners that accept the route, an error, or `undefined` for another controller's parent. */
type Attachment = readonly AttachableListener[] | Fault | undefined

/**
 * Resolves a route, which the caller must have checked against its schema. `listenersOf` returns the listeners of a
 * parent, given as `Kind namespace/name`, or `undefined` if the parent does not belong to this controller.
 */
export function resolveRoute(
  context: RouteResolverContext,
  kind: string,
  object: GatewayRoute,
  listenersOf: (parent: string) => readonly AttachableListener[] | undefined,
): AttachedRoute {
  const ref = refOf(object, kind)
  const hostnames = routeHostnames(object)
  const parentRefs = object.spec?.parentRefs ?? []
  const attachments = parentRefs.map((parentRef): Attachment => {
    const candidates = listenersOf(parentKey(ref, parentRef))
    return candidates && findAcceptingListeners(context, ref, hostnames, parentRef, candidates)
  })
  if (attachments.every((attachment) => attachment === undefined))
    return { route: { ref, object, hostnames, rules: [], parents: [] }, listeners: [] }
  const listeners = distinctListeners(attachments)
  const { rules, acceptedError, partiallyInvalidError, resolvedRefsError } = resolveRulesWithinLimit(
    context,
    kind,
    ref,
    object,
    listeners,
  )
  const parents = parentRefs.flatMap((parentRef, index) => {
    const attachment = attachments[index]
    if (attachment === undefined) return []
    // The route is not accepted by this parent if it does not attach there, or if its rules are rejected.
    const error = isFault(attachment) ? { ...attachment, path: `spec.parentRefs[${index}]` } : acceptedError
    return {
      parentRef,
      conditions: [
        buildCondition('Accepted', error),
        buildCondition('ResolvedRefs', resolvedRefsError),
        ...conditionIfError('PartiallyInvalid', error ? undefined : partiallyInvalidError),
      ],
    }
  })
  const hasClientValidation = listeners.some(({ validatesClientCertificates }) => validatesClientCertificates)
  return {
    route: { ref, object, hostnames, rules, parents, ...(hasClientValidation && { hasClientValidation }) },
    // A rejected route stays attached if it still has rules. Those only fail their requests. For example, an invalid
    // rule with an auth filter is kept, or its requests would reach another route without authentication.
    listeners: acceptedError === undefined || rules.length > 0 ? listeners : [],
  }
}

function distinctListeners(attachments: readonly Attachment[]): readonly AttachableListener[] {
  const listeners = new Set<AttachableListener>()
  for (const attachment of attachments) {
    if (attachment === undefined || isFault(attachment)) continue
    for (const listener of attachment) listeners.add(listener)
  }
  return [...listeners]
}

/** Resolves a route's rules. If the route exceeds the data plane's size limit, it is rejected and gets none. */
function resolveRulesWithinLimit(
  context: RouteResolverContext,
  kind: string,
  ref: ObjectRef,
  route: GatewayRoute,
  listeners: readonly AttachableListener[],
): RouteRules {
  // An HTTPRoute without `rules` defaults to one rule that matches everything.
  const specRules = route.spec?.rules ?? (kind === 'HTTPRoute' ? [{}] : [])
  const lookups = buildRuleLookups(context, ref, listeners)
  // The stream kinds are TLSRoute, TCPRoute and UDPRoute.
  const resolved = isStreamRouteKind(kind)
    ? resolveStreamRules(specRules, lookups)
    : resolveHttpAndGrpcRules(specRules, lookups, context.options)
  // The size depends on `copies`, because the data plane stores the rules once for each pair of listener and hostname.
  const hostnames = routeHostnames(route)
  const copies = listeners.reduce((sum, { hostname }) => sum + servedHostnames(hostnames, hostname).length, 0)
  const sizeError = context.options.checkSize?.(ref, resolved.rules, copies)
  if (sizeError === undefined) return resolved
  return { ...resolved, rules: [], acceptedError: { ...unsupportedValueError('spec', sizeError), isTooLarge: true } }
}

function rejectExtensions(): Fault {
  return { reason: 'InvalidKind', message: 'ExtensionRef filters are not supported' }
}

/** Returns the functions with which a route's rules resolve their backendRefs and ExtensionRef filters. */
function buildRuleLookups(
  context: RouteResolverContext,
  route: ObjectRef,
  listeners: readonly AttachableListener[],
): RuleLookups {
  const isDecrypted = listeners.some(({ object }) => isTerminatingTlsListener(object))
  const { checkExtensions = rejectExtensions } = context.options
  return {
    resolveBackend: (reference, extensions = []) => {
      // `extensions` are ExtensionRef filters. One can request TLS to the backend without verifying its certificate.
      const skipsVerification =
        extensions.length > 0 && context.options.skipsVerification?.(route.namespace ?? '', extensions) === true
      return resolveBackend(context, context.tlsPolicies, route, reference, { skipsVerification, isDecrypted })
    },
    checkExtensions: (references) => checkExtensions(route.namespace ?? '', references),
  }
}
