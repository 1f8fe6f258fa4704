// Determines, when dns-server.ts starts a server block, which of its replies may be stored as bytes ("pre-encoded") and
// resent; see hot/. Such a response bypasses the plugin chain, so every plugin that runs before the answering one must
// allow that.
//
// Each exported function returns one field of the block's `ServerFacts`, or `{}` if pre-encoding is not possible: `hot`
// for the replies of the kubernetes plugin, `searched` for the queries that `autopath` generates, and `cached` for the
// replies of the cache. In each, `skipped` combines the plugins that are bypassed.

import type { NamedPlugin } from '../chain/chain.ts'
import type { ServerFacts, SkippedPlugins } from '../chain/plugin.ts'
import { hasZoneUnder, type Name } from '../message/name.ts'
import { withMaxUdpSize } from '../message/query.ts'
import { isKubernetes } from '../plugins/kubernetes/kubernetes.ts'

/**
 * Returns what the server needs to pre-encode the kubernetes plugin's replies, or `{}` if that is not possible.
 * `plugins` are the block's plugins in chain order, and `blockZones` are the zones of all blocks of the listener.
 */
export function kubernetesPreEncoding(
  plugins: readonly NamedPlugin[],
  blockZones: readonly Name[],
  nowMs: () => number,
): Pick<ServerFacts, 'hot'> {
  const at = plugins.findIndex(({ plugin }) => isKubernetes(plugin))
  const source = plugins[at]?.plugin
  if (source === undefined || !isKubernetes(source)) return {}
  // A pre-encoded response bypasses the kubernetes plugin itself too.
  const bypassed = handlersOf(plugins.slice(0, at + 1))
  const { options } = source.config
  const zones = options.zones.filter((zone) => bypassed.every((named) => mayBypassInZone(named, zone)))
  if (zones.length === 0) return {}
  const skipped = combineBypassedPlugins(bypassed, blockZones)
  return { hot: { index: source.index, options, isShuffled: shuffles(bypassed), nowMs, zones, skipped } }
}

/**
 * Like `kubernetesPreEncoding`, but considers only the plugins after `autopath`. `autopath` and the cache use the
 * result to recognize which names formed from a client's DNS search list cannot exist.
 */
export function autopathPreEncoding(
  plugins: readonly NamedPlugin[],
  nowMs: () => number,
): Pick<ServerFacts, 'searched'> {
  const at = plugins.findIndex(({ name }) => name === 'autopath')
  if (at < 0) return {}
  // The queries of `autopath` stay in their server block, so the zones of other blocks do not matter.
  const cluster = kubernetesPreEncoding(plugins.slice(at + 1), [], nowMs).hot
  return cluster === undefined ? {} : { searched: cluster }
}

/** Returns the conditions for pre-encoding the cache's replies, or `{}` if an earlier plugin prevents it. */
export function cachePreEncoding(plugins: readonly NamedPlugin[]): Pick<ServerFacts, 'cached'> {
  const at = plugins.findIndex(({ name }) => name === 'cache')
  if (at < 0) return {}
  const before = handlersOf(plugins.slice(0, at))
  // `autopath` is allowed only directly before the cache, because a plugin between them would see names other than the
  // client's. Its answers depend on the client's search list, so `needsCondition` makes the server store a response
  // only together with a check of which clients may get it.
  const needsCondition = before.at(-1)?.name === 'autopath'
  const bypassed = needsCondition ? before.slice(0, -1) : before
  if (!bypassed.every(mayBypass)) return {}
  return { cached: { isShuffled: shuffles(bypassed), skipped: combineBypassedPlugins(bypassed, []), needsCondition } }
}

function handlersOf(plugins: readonly NamedPlugin[]): readonly NamedPlugin[] {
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

function shuffles(bypassed: readonly NamedPlugin[]): boolean {
  return bypassed.some(({ name }) => name === 'loadbalance')
}

/**
 * Combines the bypassed plugins into one, whose `ignores` and `treatsAlike` hold only if they hold for every plugin. A
 * missing `ignores` counts as true, because that plugin is transparent. A missing `treatsAlike` counts as false.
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
    // `treatsAlike` reports whether all names below `suffix` are handled the same way, so that one NXDOMAIN may cover
    // them. They are not if another server block serves some of them.
    treatsAlike: (suffix) =>
      !hasZoneUnder(suffix, blockZones) && bypassed.every(({ plugin }) => plugin.treatsAlike?.(suffix)),
    loggerFor(query, reply) {
      const logger = logging?.loggerFor?.(query, reply)
      // The `bufsize` plugin caps a query's UDP size at `maxUdpBytes` before `log` sees it, so log the capped size.
      return logger && maxUdpBytes !== undefined
        ? (repeatedQuery) => logger(withMaxUdpSize(repeatedQuery, maxUdpBytes))
        : logger
    },
  }
}
