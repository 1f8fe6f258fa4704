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
  const { context, resolveHost, ownTargets } = targetContext
  // Desktop clusters report `localhost` as the load balancer's hostname. It is always loopback (RFC 6761 §6.3).
  if (isUnder('localhost.', name)) return ['127.0.0.1', '::1']
  // `aliasSteps` counts the hostnames that were followed to get to this query. `followingAlias` increments it.
  if ((targetContext.query.aliasSteps ?? 0) >= maxAliasSteps) return undefined
  const query = followingAlias(targetContext.query, name)
  const targetsInZone = ownTargets(name)
  const queryLaterPlugins = (): Eventually<Reply | undefined> =>
    whenReady(context.next(query), (outcome) => (outcome.kind === 'reply' ? outcome.reply : undefined))
  // The plugin's zone hides the same names in public DNS. So if the hostname is in that zone but no Kubernetes object
  // defines it, the later plugins, such as `forward`, are queried directly. The same applies if the hostname is its own
  // target, which would loop.
  const retryIfHidden = (reply: Reply | undefined): Eventually<Reply | undefined> =>
    targetsInZone?.length === 0 && reply?.rcode === rcode.NXDOMAIN ? queryLaterPlugins() : reply
  const isOwnTarget = targetsInZone?.some(({ value }) => foldName(absoluteName(value)) === name)
  const pendingReply = isOwnTarget ? queryLaterPlugins() : whenReady(context.lookup(query), retryIfHidden)
  return whenReady(pendingReply, (reply): Eventually<readonly string[] | undefined> => {
    if (reply?.rcode === rcode.NOERROR)
      return reply.answer.flatMap(({ data }) => (data.kind === 'address' ? [data.address] : []))
    return resolveHost?.(name).then((addresses) => (addresses.length > 0 ? addresses : undefined))
  })
}
