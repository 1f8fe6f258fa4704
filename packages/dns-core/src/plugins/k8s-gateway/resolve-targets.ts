// Resolves the *targets* of a name for the k8s_gateway plugin: the addresses and hostnames of its load balancers. For a
// hostname, it tries this server first, including the plugin's own zones, and then the system's resolver.
// `context.lookup` queries the whole server, and `context.next` only the later plugins. `whenReady` is `then` for a
// value that may not be a promise (`Eventually`).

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

/** A hostname may lead back to this plugin, so both the depth and the number of lookups are limited. */
const maxAliasSteps = 2
const maxHostnames = 4

/** Resolves targets to addresses. The result is a promise only if a lookup has to wait. */
export function resolveTargets(
  targetContext: DnsTargetContext,
  targets: readonly HostnameTarget[],
): Eventually<ResolvedTargets> {
  const literalAddresses = targets.filter(({ kind }) => kind === 'address').map(({ value }) => value)
  const hostnameTargets = targets.filter(({ kind, value }) => kind === 'hostname' && isValidName(value))
  // The distinct hostnames, each with the IP address of its status entry as a fallback.
  const fallbackIps = new Map(hostnameTargets.map(({ value, ip }) => [foldName(absoluteName(value)), ip]))
  const hostnames = [...fallbackIps].slice(0, maxHostnames)
  const lookups = hostnames.map(([name, ip]) =>
    whenReady(resolveHostname(targetContext, name), (found) => found ?? (ip ? [ip] : undefined)),
  )
  return whenReady(allReady(lookups), (results) => {
    const addresses = [...literalAddresses, ...results.flatMap((found) => found ?? [])]
    if (literalAddresses.length > 0 || results.some((found) => found !== undefined)) return { addresses }
    // Nothing resolved, so offer a CNAME. A name in the plugin's own zones would only lead the client back here.
    const [alias] = hostnames.find(([name]) => targetContext.ownTargets(name) === undefined) ?? []
    return { addresses, ...(alias && { alias }) }
  })
}

/** Like `Promise.all`, but returns synchronously if no value is a promise. */
export function allReady<T>(values: readonly Eventually<T>[]): Eventually<readonly T[]> {
  return values.some((value) => value instanceof Promise) ? Promise.all(values) : (values as readonly T[])
}

/**
 * Resolves one hostname. Returns `undefined` if it is unknown, and an empty list if it has no address of the query's
 * type.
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

/** Looks up a hostname in this server. In two cases, it asks only the later plugins, such as `forward`. */
function queryThisServer(targetContext: DnsTargetContext, name: Name): Eventually<Reply | undefined> {
  const { context, ownTargets } = targetContext
  const query = followingAlias(targetContext.query, name)
  const queryLaterPlugins = (): Eventually<Reply | undefined> =>
    whenReady(context.next(query), (outcome) => (outcome.kind === 'reply' ? outcome.reply : undefined))
  const targetsInZone = ownTargets(name)
  // This plugin would resolve the hostname to itself, which is a loop.
  const isOwnTarget = targetsInZone?.some(({ value }) => foldName(absoluteName(value)) === name)
  if (isOwnTarget) return queryLaterPlugins()
  return whenReady(context.lookup(query), (reply) => {
    // The hostname is in this plugin's zone, but no Kubernetes object defines it. Public DNS may still have it.
    const isHiddenByZone = targetsInZone?.length === 0 && reply?.rcode === rcode.NXDOMAIN
    return isHiddenByZone ? queryLaterPlugins() : reply
  })
}
