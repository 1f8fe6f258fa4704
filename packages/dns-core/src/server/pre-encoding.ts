// Determines, when dns-server.ts starts a server block, which of its replies may be stored as bytes ("pre-encoded") and
// resent; see hot/. Such a response bypasses the plugin chain, so every plugin that runs before the answering one must
// allow that.
//
// Each exported function returns an object that dns-server.ts spreads into the block's `ServerFacts`, the information
// about the block that accompanies each query. The object has one field, or none if pre-encoding is not possible.

import type { NamedPlugin } from '../chain/chain.ts'
import type { ServerFacts, SkippedPlugins } from '../chain/plugin.ts'
import { isAnyZoneAtOrBelow, type Name } from '../message/name.ts'
import { withMaxUdpSize } from '../message/query.ts'
import { isKubernetes } from '../plugins/kubernetes/kubernetes.ts'

/**
 * Returns, as the field `hot`, what the server needs to pre-encode the kubernetes plugin's replies.
 * `plugins` are the block's plugins in chain order, and `blockZones` are the zones of all blocks of the listener.
 */
export function kubernetesPreEncoding(
  plugins: readonly NamedPlugin[],
  blockZones: readonly Name[],
  nowMs: () => number,
): Pick<ServerFacts, 'hot'> {
  const at = plugins.findIndex(({ plugin }) => isKubernetes(plugin))
  const kubernetesPlugin = plugins[at]?.plugin
  if (kubernetesPlugin === undefined || !isKubernetes(kubernetesPlugin)) return {}
  // A pre-encoded response bypasses the kubernetes plugin itself too.
  const bypassed = queryHandlingPlugins(plugins.slice(0, at + 1))
  const { options } = kubernetesPlugin.config
  const zones = options.zones.filter((zone) => bypassed.every((named) => mayBypassInZone(named, zone)))
  if (zones.length === 0) return {}
  const combined = combineBypassedPlugins(bypassed, blockZones)
  return {
    hot: {
      index: kubernetesPlugin.index,
      options,
      isShuffled: hasLoadbalance(bypassed),
      nowMs,
      zones,
      skipped: combined,
    },
  }
}

/**
 * Returns, as the field `searched`, the result of `kubernetesPreEncoding` for the plugins after `autopath`. `autopath`
 * and the cache use it to recognize which names formed from a client's DNS search list cannot exist.
 */
export function autopathPreEncoding(
  plugins: readonly NamedPlugin[],
  nowMs: () => number,
): Pick<ServerFacts, 'searched'> {
  const at = plugins.findIndex(({ name }) => name === 'autopath')
  if (at < 0) return {}
  // The queries of `autopath` stay in their server block, so the zones of other blocks do not matter.
  const preEncoding = kubernetesPreEncoding(plugins.slice(at + 1), [], nowMs).hot
  return preEncoding === undefined ? {} : { searched: preEncoding }
}

/** Returns, as the field `cached`, the conditions for pre-encoding the cache's replies. */
export function cachePreEncoding(plugins: readonly NamedPlugin[]): Pick<ServerFacts, 'cached'> {
  const at = plugins.findIndex(({ name }) => name === 'cache')
  if (at < 0) return {}
  const earlierHandlers = queryHandlingPlugins(plugins.slice(0, at))
  // `autopath` is allowed only directly before the cache, because a plugin between them would see names other than the
  // client's. Its answers depend on the client's search list, so `needsCondition` makes the server store a response
  // only together with a check of which clients may get it.
  const needsCondition = earlierHandlers.at(-1)?.name === 'autopath'
  const bypassed = needsCondition ? earlierHandlers.slice(0, -1) : earlierHandlers
  if (!bypassed.every(mayBypass)) return {}
  return {
    cached: { isShuffled: hasLoadbalance(bypassed), skipped: combineBypassedPlugins(bypassed, []), needsCondition },
  }
}

function queryHandlingPlugins(plugins: readonly NamedPlugin[]): readonly NamedPlugin[] {
  return plugins.filter(({ plugin }) => plugin.handle !== undefined)
}

/**
 * Reports whether a pre-encoded response may bypass a plugin, at least for some queries. A plugin that leaves answers
 * unchanged (`isTransparent`) may always be bypassed. One with an `ignores` method may be bypassed for the queries for
 * which that returns true.
 */
function mayBypass({ plugin }: NamedPlugin): boolean {
  return plugin.isTransparent === true || plugin.ignores !== undefined
}

/** Like `mayBypass`, but also supports a plugin whose `isTransparent` is a function of the zone. */
function mayBypassInZone(named: NamedPlugin, zone: Name): boolean {
  const { plugin } = named
  return typeof plugin.isTransparent === 'function' ? plugin.isTransparent(zone) : mayBypass(named)
}

function hasLoadbalance(bypassed: readonly NamedPlugin[]): boolean {
  return bypassed.some(({ name }) => name === 'loadbalance')
}

/**
 * Combines the bypassed plugins into one. Two of its methods return true only if they do for every plugin:
 * - `ignores(query)`: the query passes through unchanged. A plugin without this method is transparent, so it agrees.
 * - `treatsAlike(suffix)`: all names below `suffix` are handled the same way, so that one stored NXDOMAIN may answer
 *   them all. A plugin without this method disagrees.
 */
function combineBypassedPlugins(bypassed: readonly NamedPlugin[], blockZones: readonly Name[]): SkippedPlugins {
  const logging = bypassed.find(({ plugin }) => plugin.loggerFor !== undefined)?.plugin
  const maxUdpBytes = bypassed.find(({ plugin }) => plugin.maxUdpBytes !== undefined)?.plugin.maxUdpBytes
  return {
    ...(maxUdpBytes === undefined ? {} : { maxUdpBytes }),
    onChange(listener) {
      for (const { plugin } of bypassed) plugin.onChange?.(listener)
    },
    ignores: (query) => bypassed.every(({ plugin }) => plugin.ignores?.(query) ?? true),
    // The names are not handled the same way if another server block serves some of them.
    treatsAlike: (suffix) =>
      !isAnyZoneAtOrBelow(suffix, blockZones) && bypassed.every(({ plugin }) => plugin.treatsAlike?.(suffix)),
    loggerFor(query, reply) {
      const logger = logging?.loggerFor?.(query, reply)
      // The `bufsize` plugin caps a query's UDP size at `maxUdpBytes` before `log` sees it, so log the capped size.
      return logger && maxUdpBytes !== undefined
        ? (repeatedQuery) => logger(withMaxUdpSize(repeatedQuery, maxUdpBytes))
        : logger
    },
  }
}
