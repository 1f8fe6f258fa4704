// The k8s_gateway plugin answers for the hostnames of objects such as Ingresses. The *targets* of such a name are the
// IP addresses and hostnames of the object's load balancer. This file resolves the targets to IP addresses. For a
// hostname, it tries this DNS server first, including the plugin's own zones, and then the system's resolver.
//
// `context.lookup` queries the whole server, and `context.next` only the plugins after this one. `Eventually<T>` is a T
// or a promise of one, and `whenReady` is its `then`.

import type { PluginContext, PluginPorts } from '../../extension/define-plugin.ts'
import { absoluteName, foldName, isUnder, isValidName, type Name } from '../../message/name.ts'
import { type Eventually, whenReady } from '../../message/outcome.ts'
import { followingAlias, type Query } from '../../message/query.ts'
import { rcode } from '../../message/record-types.ts'
import type { Reply } from '../../message/reply.ts'
import type { HostnameTarget } from './gateway-sources.ts'

/** An A or AAAA query, and the functions with which its targets are resolved. */
export interface DnsTargetContext {
  readonly query: Query
  readonly context: PluginContext
  readonly resolveHost: PluginPorts['resolveHost']
  /** Returns the plugin's own targets for a name, or `undefined` if the name is outside its zones. */
  ownTargets(name: Name): readonly HostnameTarget[] | undefined
}

export interface ResolvedTargets {
  /** The addresses, which may be of both IP families. */
  readonly addresses: readonly string[]
  /**
   * Set if no target could be resolved: a hostname to return as a CNAME, which the client's resolver may be able to
   * resolve.
   */
  readonly alias?: Name
}

/** Looking up a hostname may lead back to this plugin and to further hostnames. This limits the depth. */
const maxAliasSteps = 2
/** The number of hostnames that are looked up for one name. Any others are ignored. */
const maxHostnames = 4

/** Resolves targets to addresses. The result is a promise only if a lookup has to wait. */
export function resolveTargets(
  targetContext: DnsTargetContext,
  targets: readonly HostnameTarget[],
): Eventually<ResolvedTargets> {
  const literalAddresses = targets.filter(({ kind }) => kind === 'address').map(({ value }) => value)
  const hostnameTargets = targets.filter(({ kind, value }) => kind === 'hostname' && isValidName(value))
  // The distinct hostnames, in lower case. A load balancer's status may give an `ip` with a hostname. That address
  // is used if the hostname does not resolve.
  const fallbackIps = new Map(hostnameTargets.map(({ value, ip }) => [foldName(absoluteName(value)), ip]))
  const hostnames = [...fallbackIps.keys()].slice(0, maxHostnames)
  const lookups = hostnames.map((name) =>
    whenReady(resolveHostname(targetContext, name), (found) => {
      if (found !== undefined) return found
      const fallbackIp = fallbackIps.get(name)
      return fallbackIp ? [fallbackIp] : undefined
    }),
  )
  return whenReady(allReady(lookups), (results) => {
    const resolved = results.filter((found) => found !== undefined)
    const addresses = [...literalAddresses, ...resolved.flat()]
    if (literalAddresses.length > 0 || resolved.length > 0) return { addresses }
    // Nothing resolved, so offer a CNAME. A name in the plugin's own zones would only lead the client back here.
    const alias = hostnames.find((name) => targetContext.ownTargets(name) === undefined)
    return alias === undefined ? { addresses } : { addresses, alias }
  })
}

/** Like `Promise.all`, but returns synchronously if no value is a promise. */
export function allReady<T>(values: readonly Eventually<T>[]): Eventually<readonly T[]> {
  return values.some((value) => value instanceof Promise) ? Promise.all(values) : (values as readonly T[])
}

/**
 * Resolves one hostname. Returns `undefined` if that fails or the depth limit is reached. Returns an empty list if this
 * server knows the name, but has no address of the query's type.
 */
function resolveHostname(targetContext: DnsTargetContext, name: Name): Eventually<readonly string[] | undefined> {
  const { resolveHost } = targetContext
  // Desktop clusters report `localhost` as the load balancer's hostname. It is always loopback (RFC 6761 §6.3).
  if (isUnder('localhost.', name)) return ['127.0.0.1', '::1']
  // `aliasSteps` counts the hostnames that were followed to get to this query. `followingAlias` increments it.
  if ((targetContext.query.aliasSteps ?? 0) >= maxAliasSteps) return undefined
  return whenReady(queryThisServer(targetContext, name), (reply): Eventually<readonly string[] | undefined> => {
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
function queryThisServer(targetContext: DnsTargetContext, name: Name): Eventually<Reply | undefined> {
  const { context, ownTargets } = targetContext
  const query = followingAlias(targetContext.query, name)
  const queryLaterPlugins = (): Eventually<Reply | undefined> =>
    whenReady(context.next(query), (outcome) => (outcome.kind === 'reply' ? outcome.reply : undefined))
  const targetsInZone = ownTargets(name)
  // If the hostname is among its own targets, querying this plugin for it would loop.
  const isOwnTarget = targetsInZone?.some(({ value }) => foldName(absoluteName(value)) === name)
  if (isOwnTarget) return queryLaterPlugins()
  return whenReady(context.lookup(query), (reply) => {
    // The hostname is in this plugin's zone, but no Kubernetes object defines it. Public DNS may still have it.
    const isHiddenByZone = targetsInZone?.length === 0 && reply?.rcode === rcode.NXDOMAIN
    return isHiddenByZone ? queryLaterPlugins() : reply
  })
}
