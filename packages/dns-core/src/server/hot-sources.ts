// Which replies of a server block may be repeated as pre-encoded responses. Only the plugins that run before the one
// that answered have a say.

import type { NamedPlugin } from '../chain/chain.ts'
import type { ServerFacts, SkippedPlugins } from '../chain/plugin.ts'
import { hasZoneUnder, type Name } from '../message/name.ts'
import { withMaxUdpSize } from '../message/query.ts'
import { isKubernetes } from '../plugins/kubernetes/kubernetes.ts'

/** Repetition of replies from the kubernetes plugin. `blockZones` are those of all blocks of the listener. */
export function clusterSourceOf(
  plugins: readonly NamedPlugin[],
  blockZones: readonly Name[],
  nowMs: () => number,
): Pick<ServerFacts, 'hot'> {
  const at = plugins.findIndex(({ plugin }) => isKubernetes(plugin))
  const source = plugins[at]?.plugin
  if (source === undefined || !isKubernetes(source)) return {}
  const steps = handlersOf(plugins.slice(0, at + 1))
  const { options } = source.config
  const zones = options.zones.filter((zone) =>
    steps.every((step) =>
      typeof step.plugin.isTransparent === 'function' ? step.plugin.isTransparent(zone) : maySkip(step),
    ),
  )
  if (zones.length === 0) return {}
  const skipped = combine(steps, blockZones)
  return { hot: { index: source.index, options, isShuffled: shuffles(steps), nowMs, zones, skipped } }
}

/** What `autopath` and the cache may assume about the names that a search list makes. */
export function searchSourceOf(plugins: readonly NamedPlugin[], nowMs: () => number): Pick<ServerFacts, 'searched'> {
  const at = plugins.findIndex(({ name }) => name === 'autopath')
  // These queries stay in their server block, whatever zones the others have.
  const { hot } = at < 0 ? {} : clusterSourceOf(plugins.slice(at + 1), [], nowMs)
  return hot === undefined ? {} : { searched: hot }
}

/** Repetition of replies from the cache. */
export function cacheSourceOf(plugins: readonly NamedPlugin[]): Pick<ServerFacts, 'cached'> {
  const at = plugins.findIndex(({ name }) => name === 'cache')
  if (at < 0) return {}
  const before = handlersOf(plugins.slice(0, at))
  // A plugin between the two would see other names than the one that the client asked.
  const needsCondition = before.at(-1)?.name === 'autopath'
  const steps = needsCondition ? before.slice(0, -1) : before
  if (!steps.every(maySkip)) return {}
  return { cached: { isShuffled: shuffles(steps), skipped: combine(steps, []), needsCondition } }
}

function handlersOf(plugins: readonly NamedPlugin[]): readonly NamedPlugin[] {
  return plugins.filter(({ plugin }) => plugin.handle !== undefined)
}

function maySkip({ plugin }: NamedPlugin): boolean {
  return plugin.isTransparent === true || plugin.ignores !== undefined
}

function shuffles(steps: readonly NamedPlugin[]): boolean {
  return steps.some(({ name }) => name === 'loadbalance')
}

function combine(steps: readonly NamedPlugin[], blockZones: readonly Name[]): SkippedPlugins {
  const logging = steps.find(({ plugin }) => plugin.loggerFor !== undefined)?.plugin
  const maxUdpBytes = steps.find(({ plugin }) => plugin.maxUdpBytes !== undefined)?.plugin.maxUdpBytes
  return {
    ...(maxUdpBytes === undefined ? {} : { maxUdpBytes }),
    onChange(listener) {
      for (const { plugin } of steps) plugin.onChange?.(listener)
    },
    ignores: (query) => steps.every(({ plugin }) => plugin.ignores?.(query) ?? true),
    treatsAlike: (suffix) =>
      !hasZoneUnder(suffix, blockZones) && steps.every(({ plugin }) => plugin.treatsAlike?.(suffix)),
    loggerFor(query, reply) {
      const logger = logging?.loggerFor?.(query, reply)
      // `bufsize` runs before `log`.
      return logger && maxUdpBytes !== undefined ? (asked) => logger(withMaxUdpSize(asked, maxUdpBytes)) : logger
    },
  }
}
