// The k8s_gateway plugin answers for the hostnames of objects such as Ingresses. The *targets* of such a name are the
// IP addresses and hostnames of the object's load balancer. This file resolves the targets to IP addresses. For a
// hostname, it tries this DNS server first, including the plugin's own zones, and then the system's resolver.
//
// `context.lookup` queries the whole server, and `context.next` only the plugins after this one. `Eventually<T>` is a T
// or a promise of one, and `whenResolved` is its `then`.

import type { PluginContext, PluginPorts } from '../../extension/plugin-spec.ts'
import { absoluteName, foldName, isUnder, isValidName, type Name } from '../../message/name.ts'
import { type Eventually, whenResolved } from '../../message/outcome.ts'
import { type Query, queryForCnameTarget } from '../../message/query.ts'
import { rcode } from '../../message/record-types.ts'
import type { Reply } from '../../message/reply.ts'
import type { HostnameTarget } from './gateway-sources.ts'

/** An A or AAAA query, and the functions with which its targets are resolved. */
export interface TargetResolutionContext {
  readonly query: Query
  readonly context: PluginContext
  readonly resolveHost: PluginPorts['resolveHost']
  /** Returns the plugin's own targets for a name, or `undefined` if the name is outside its zones. */
  targetsInPluginZones(name: Name): readonly HostnameTarget[] | undefined
}

export interface ResolvedTargets {
  /** The addresses, which may be of both IP families. */
  readonly addresses: readonly string[]
  /**
   * Set if no target could be resolved: a hostname to return as a CNAME, which the client's resolver may be able to
   * resolve.
   */
  readonly fallbackCname?: Name
}

/**
 * The result of resolving one hostname. `undefined` means that it did not resolve, so a fallback applies. An empty list
 * means that this server knows the name, but has no address of the query's type.
 */
type AddressesOrUnresolved = readonly string[] | undefined

/** Looking up a hostname may lead back to this plugin and to further hostnames. This limits the depth. */
const maxAliasSteps = 2
/** The number of hostnames that are looked up for one name. Any others are ignored. */
const maxHostnames = 4

/** Resolves targets to addresses. The result is a promise only if a lookup has to wait. */
export function resolveTargets(
  targetContext: TargetResolutionContext,
  targets: readonly HostnameTarget[],
): Eventually<ResolvedTargets> {
  const literalAddresses = targets.filter(({ kind }) => kind === 'address').map(({ value }) => value)
  const hostnameTargets = targets.filter(({ kind, value }) => kind === 'hostname' && isValidName(value))
  // The distinct hostnames, in lower case. A load balancer's status may give an IP address with a hostname. That
  // address is used if the hostname does not resolve.
  const fallbackIps = new Map(
    hostnameTargets.map(({ value, fallbackIp }) => [foldName(absoluteName(value)), fallbackIp]),
  )
  const hostnames = [...fallbackIps.keys()].slice(0, maxHostnames)
  const lookups = hostnames.map((name) =>
    whenResolved(resolveHostname(targetContext, name), (hostAddresses) => {
      if (hostAddresses !== undefined) return hostAddresses
      const fallbackIp = fallbackIps.get(name)
      return fallbackIp ? [fallbackIp] : undefined
    }),
  )
  return whenResolved(allResolved(lookups), (results) => {
    const resolved = results.filter((hostAddresses) => hostAddresses !== undefined)
    const addresses = [...literalAddresses, ...resolved.flat()]
    if (literalAddresses.length > 0 || resolved.length > 0) return { addresses }
    // Nothing resolved, so offer a CNAME. A name in the plugin's own zones would only lead the client back here.
    const fallbackCname = hostnames.find((name) => isOutsidePluginZones(targetContext, name))
    return fallbackCname === undefined ? { addresses } : { addresses, fallbackCname }
  })
}

function isOutsidePluginZones(targetContext: TargetResolutionContext, name: Name): boolean {
  return targetContext.targetsInPluginZones(name) === undefined
}

/** Like `Promise.all`, but returns synchronously if no value is a promise. */
export function allResolved<T>(values: readonly Eventually<T>[]): Eventually<readonly T[]> {
  return values.some((value) => value instanceof Promise) ? Promise.all(values) : (values as readonly T[])
}

/** Resolves one hostname. At the depth limit, it counts as unresolved. */
function resolveHostname(targetContext: TargetResolutionContext, name: Name): Eventually<AddressesOrUnresolved> {
  const { resolveHost } = targetContext
  // Desktop clusters report `localhost` as the load balancer's hostname. It is always loopback (RFC 6761 §6.3).
  if (isUnder('localhost.', name)) return ['127.0.0.1', '::1']
  // `aliasSteps` counts the hostnames that were followed to get to this query. `queryForCnameTarget` increments it.
  if ((targetContext.query.aliasSteps ?? 0) >= maxAliasSteps) return undefined
  return whenResolved(queryThisServer(targetContext, name), (reply): Eventually<AddressesOrUnresolved> => {
    if (reply?.rcode === rcode.NOERROR)
      return reply.answer.flatMap(({ data }) => (data.kind === 'address' ? [data.address] : []))
    // Fall back to the system's resolver, if there is one.
    return resolveHost?.(name).then((addresses) => (addresses.length > 0 ? addresses : undefined))
  })
}

/**
 * Looks up a hostname in this server. If this plugin serves the name's zone but cannot resolve the name, the later
 * plugins, such as `forward`, are queried instead.
 */
function queryThisServer(targetContext: TargetResolutionContext, name: Name): Eventually<Reply | undefined> {
  const { context, targetsInPluginZones } = targetContext
  const query = queryForCnameTarget(targetContext.query, name)
  const queryLaterPlugins = (): Eventually<Reply | undefined> =>
    whenResolved(context.next(query), (outcome) => (outcome.kind === 'reply' ? outcome.reply : undefined))
  const targetsInZone = targetsInPluginZones(name)
  // If the hostname is among its own targets, querying this plugin for it would loop.
  const isSelfReferential = targetsInZone?.some(({ value }) => foldName(absoluteName(value)) === name)
  if (isSelfReferential) return queryLaterPlugins()
  return whenResolved(context.lookup(query), (reply) => {
    // The hostname is in this plugin's zone, but no Kubernetes object defines it. Public DNS may still have it.
    const isHiddenByZone = targetsInZone?.length === 0 && reply?.rcode === rcode.NXDOMAIN
    return isHiddenByZone ? queryLaterPlugins() : reply
  })
}
