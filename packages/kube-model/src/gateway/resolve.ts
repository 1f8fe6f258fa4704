// Gateway API objects in, listeners with their routes and all conditions out. It knows nothing of a data plane.

import { deepEqual } from '../deep-equal.ts'
import { groupBy } from '../group-by.ts'
import type { GatewayReference } from '../objects/gateway.ts'
import type { GatewayRoute, RouteRule } from '../objects/gateway-route.ts'
import { type ObjectRef, printRef, refOf } from '../objects/meta.ts'
import { type GatewaySnapshot, gatewayKinds } from '../snapshot.ts'
import { attachRoute } from './attach.ts'
import { resolveBackend, resolveTlsPolicies, type TlsPolicies } from './backends.ts'
import { condition, isFault, notice, unsupported } from './conditions.ts'
import { resolveClasses, resolveGatewayObjects } from './gateways.ts'
import { anyHostname, servedHostnames } from './hostnames.ts'
import type { OpenListener } from './listeners.ts'
import type { Scope } from './references.ts'
import { parentKey, referent } from './references.ts'
import type { GatewayResolution, ResolvedGateway, ResolvedPolicy, ResolvedRoute, ResolveOptions } from './resolution.ts'
import { type RouteRules, type RuleLookups, resolveRules } from './rules.ts'
import { wellFormed } from './schema.ts'
import { takenListeners, withLostHosts } from './shared-hosts.ts'

/** Resolves one snapshot after another. `checkRegex` and `retryCodes` must stay the same. */
export type GatewayResolver = (snapshot: GatewaySnapshot, options: ResolveOptions) => GatewayResolution

/**
 * Resolves the Gateway API objects of one controller. An invalid object gets its conditions and affects no other.
 * Objects that `gatewaySchemaFaults` calls malformed are ignored.
 *
 * @example
 * const { routes } = resolveGateways(snapshotOf(objects), { controllerName: 'example.org/gateway' })
 */
export function resolveGateways(snapshot: GatewaySnapshot, options: ResolveOptions): GatewayResolution {
  return createGatewayResolver()(snapshot, options)
}

/** Creates a resolver that returns the same `rules` for a route while its spec and what it refers to are unchanged. */
export function createGatewayResolver(): GatewayResolver {
  let memory: RuleMemory = new Map()
  return (snapshot, options) => {
    const first = resolve(snapshot, options, new Map())
    const taken = takenListeners(first.gateways)
    return withLostHosts(taken.size === 0 ? first : resolve(snapshot, options, taken))
  }

  function resolve(snapshot: GatewaySnapshot, options: ResolveOptions, taken: Scope['taken']): GatewayResolution {
    const scope: Scope = {
      snapshot,
      options,
      taken,
      grants: groupBy(wellFormed('ReferenceGrant', snapshot.referenceGrants), ({ metadata }) => metadata?.namespace),
    }
    const classes = resolveClasses(scope)
    const gateways = resolveGatewayObjects(scope, classes)
    const policies = resolveTlsPolicies(scope)
    const parents = new Map(
      gateways.flatMap(({ ref, listenerSets, listeners }) => {
        const byOwner = groupBy(listeners, (listener) => listener.ref)
        return [ref, ...listenerSets.map((set) => set.ref)].map(
          (owner) => [printRef(owner), byOwner.get(owner) ?? []] as const,
        )
      }),
    )
    const before = memory
    memory = new Map()
    const rulesOf = (ref: ObjectRef, route: GatewayRoute): RouteRules => {
      const written = route.spec?.rules ?? (ref.kind === 'HTTPRoute' ? [{}] : [])
      const entry = recallRules(before.get(printRef(ref)), written, lookupsOf(scope, policies, ref), options)
      memory.set(printRef(ref), entry)
      return entry.value
    }
    const routes = (['HTTPRoute', 'GRPCRoute'] as const).flatMap((kind) =>
      wellFormed(kind, snapshot[gatewayKinds[kind]])
        .filter(({ metadata }) => options.watches?.(metadata?.namespace ?? '') ?? true)
        .map((route) => resolveRoute(scope, refOf(route, kind), route, parents, rulesOf)),
    )
    return { classes, gateways, routes, policies: withAncestors(policies, gateways) }
  }
}

/** The hostnames of a route; `*` if it has none. */
export function routeHostnames({ spec }: GatewayRoute): readonly string[] {
  return Array.isArray(spec?.hostnames) && spec.hostnames.length > 0 ? spec.hostnames : [anyHostname]
}

/** The Services that a well-formed route names, as backends or as mirrors. */
export function routeServices(route: GatewayRoute): readonly (ObjectRef & { readonly port: number | undefined })[] {
  return (route.spec?.rules ?? []).flatMap(({ filters = [], backendRefs = [] }) => {
    const mirrors = [...filters, ...backendRefs.flatMap((one) => one.filters ?? [])].flatMap(
      ({ requestMirror }) => requestMirror?.backendRef ?? [],
    )
    return [...backendRefs, ...mirrors].map((reference) => ({
      ...referent(refOf(route), reference, 'Service'),
      port: reference.port,
    }))
  })
}

function resolveRoute(
  scope: Scope,
  ref: ObjectRef,
  object: GatewayRoute,
  listenersOf: ReadonlyMap<string, readonly OpenListener[]>,
  rulesOf: (ref: ObjectRef, route: GatewayRoute) => RouteRules,
): ResolvedRoute {
  const hostnames = routeHostnames(object)
  const parentRefs = object.spec?.parentRefs ?? []
  if (!parentRefs.some((one) => listenersOf.has(parentKey(ref, one))))
    return { ref, object, hostnames, rules: [], parents: [] }
  const resolved = rulesOf(ref, object)
  const attachments = parentRefs.map((parentRef) => {
    const candidates = listenersOf.get(parentKey(ref, parentRef))
    return candidates && attachRoute(scope, ref, hostnames, parentRef, candidates)
  })
  const attached = new Set(attachments.flatMap((found) => (found === undefined || isFault(found) ? [] : found)))
  const copies = [...attached].reduce((sum, { hostname }) => sum + servedHostnames(hostnames, hostname).length, 0)
  const excess = scope.options.checkSize?.(ref, resolved.rules, copies)
  const { rules, rejection, dropped, unresolved } =
    excess === undefined ? resolved : { ...resolved, rules: [], rejection: unsupported('spec', excess) }
  const parents = parentRefs.flatMap((parentRef, at) => {
    const found = attachments[at]
    if (found === undefined) return []
    const fault = isFault(found) ? { ...found, path: `spec.parentRefs[${at}]` } : rejection
    return {
      parentRef,
      conditions: [
        condition('Accepted', fault),
        condition('ResolvedRefs', unresolved),
        ...notice('PartiallyInvalid', fault ? undefined : dropped),
      ],
    }
  })
  const route = { ref, object, hostnames, rules, parents }
  if (rejection === undefined || rules.length > 0) for (const listener of attached) listener.routes.push(route)
  return route
}

function lookupsOf(scope: Scope, policies: TlsPolicies, route: ObjectRef): RuleLookups {
  const { checkExtensions = () => ({ reason: 'InvalidKind', message: 'ExtensionRef filters are not supported' }) } =
    scope.options
  return {
    backend: (reference) => resolveBackend(scope, policies, route, reference),
    extensions: (references) => checkExtensions(route.namespace ?? '', references),
  }
}

type RuleMemory = Map<string, RememberedRules>

interface RememberedRules {
  readonly written: readonly RouteRule[]
  readonly value: RouteRules
  /** Each repeats a lookup and says whether its result is the same. */
  readonly checks: readonly ((lookups: RuleLookups) => boolean)[]
}

function recallRules(
  before: RememberedRules | undefined,
  written: readonly RouteRule[],
  lookups: RuleLookups,
  options: ResolveOptions,
): RememberedRules {
  if (before !== undefined && deepEqual(before.written, written) && before.checks.every((holds) => holds(lookups)))
    return { ...before, written }
  const checks: ((lookups: RuleLookups) => boolean)[] = []
  const record = <T>(lookUp: (from: RuleLookups) => T): T => {
    const found = lookUp(lookups)
    checks.push(stillFinds(lookUp, found))
    return found
  }
  const recording: RuleLookups = {
    backend: (reference) => record(backendLookup(reference)),
    extensions: (references) => record(extensionLookup(references)),
  }
  return { written, checks, value: resolveRules(written, recording, options) }
}

// Defined out here so that a remembered check does not keep its snapshot alive.
const backendLookup = (reference: GatewayReference) => (from: RuleLookups) => from.backend(reference)
const extensionLookup = (references: readonly GatewayReference[]) => (from: RuleLookups) => from.extensions(references)
const stillFinds = (lookUp: (from: RuleLookups) => unknown, found: unknown) => (from: RuleLookups) =>
  deepEqual(lookUp(from), found)

function withAncestors({ all }: TlsPolicies, gateways: readonly ResolvedGateway[]): readonly ResolvedPolicy[] {
  if (all.length === 0) return []
  const users = gateways.map(({ ref, listeners }) => ({
    ref,
    services: new Set(
      listeners
        .flatMap(({ routes }) => routes)
        .flatMap(({ object }) => routeServices(object))
        .map(({ namespace, name }) => `${namespace}/${name}`),
    ),
  }))
  return all.map(({ services, ...policy }) => ({
    ...policy,
    ancestors: users.filter((user) => services.some((key) => user.services.has(key))).map(({ ref }) => ref),
  }))
}
