// The `autopath` plugin: walks a client's DNS search path on the server, so that the client's first query gets the
// final answer, through a CNAME. For example, a Pod that resolves `example.com` first queries
// `example.com.shop.svc.cluster.local`. The plugin removes the first search domain to get the base name, `example.com`,
// and tries the candidates: the base name with each search domain, and finally on its own.
//
// The server may also store the bytes of a cached response ("pre-encode" it), and resend them without running any
// plugin. An `autopath` response is correct only for clients with the same search path, so it is stored with a
// `SameSearchPathCondition`, which the server checks for each client.

import type { Context, Plugin, ServerFacts } from '../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import { foldName, isUnder, longestMatchingZone, type Name } from '../message/name.ts'
import { type Eventually, failOutcome, next, type Outcome, replyOutcome, whenResolved } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { nameRecord } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import {
  baseNameOf,
  candidateOf,
  createSearchState,
  isKnownAbsent,
  SameSearchPathCondition,
  type SearchState,
} from './autopath-resend.ts'
import { searchDomainsOf } from './shared/resolv-conf.ts'
import { zonesOrBlockDefault } from './shared/zone-arguments.ts'

interface AutopathConfig {
  readonly zones: readonly Name[]
  /** The plugin that supplies the search path, as in `@kubernetes`. If absent, `resolvConfPath` names a resolv.conf. */
  readonly searchPathPlugin?: string
  readonly resolvConfPath?: string
}

export const autopath: PluginDefinition<AutopathConfig> = definePlugin({
  name: 'autopath',
  summary: 'Resolves the search path of the client on the server, saving round trips.',
  syntax: '[ZONES...] RESOLV-CONF|@PLUGIN',
  args: { min: 0, max: Number.POSITIVE_INFINITY },
  properties: {},
  configure(input) {
    const [directive] = input.directives
    const args = directive?.args ?? []
    if (args.length === 0) input.failPlain('no resolv-conf specified')
    const source = args[args.length - 1]?.text ?? ''
    const zones = zonesOrBlockDefault(input, args.slice(0, -1))
    return source.startsWith('@') ? { zones, searchPathPlugin: source.slice(1) } : { zones, resolvConfPath: source }
  },
  create: createAutopath,
})

function createAutopath(config: AutopathConfig, ports: Ports): Plugin {
  const { resolvConfPath } = config
  const resolvConf = resolvConfPath === undefined ? '' : ports.readFile(resolvConfPath)
  const startError =
    resolvConf === undefined
      ? `failed to parse "${resolvConfPath}": open ${resolvConfPath}: no such file or directory`
      : undefined
  const resolvConfSearchPath = parseSearchPath(resolvConf ?? '')
  // With `@PLUGIN`, `join` replaces this function once all plugins of the server block exist.
  let searchPathOf = (_query: Query): readonly Name[] => resolvConfSearchPath
  // A `ServerFacts` object identifies the listener and zone that handle a query.
  const searchStates = new Map<ServerFacts, SearchState>()
  const searchStateOf = (server: ServerFacts): SearchState => {
    const state = searchStates.get(server) ?? createSearchState(server, searchPathOf, ports)
    searchStates.set(server, state)
    return state
  }
  return {
    startError,
    join(plugins) {
      const source = plugins.find(({ name }) => name === config.searchPathPlugin)?.plugin
      if (source?.searchPath !== undefined) searchPathOf = (query) => source.searchPath?.(query) ?? []
    },
    handle(query, context) {
      const name = foldName(query.name)
      if (longestMatchingZone(config.zones, name) === undefined) return next
      const searchPath = searchPathOf(query)
      const [firstDomain] = searchPath
      // A resolver's first attempt appends the first search domain. Any other query is not the start of a search.
      if (firstDomain === undefined || !isUnder(firstDomain, name)) return next
      // COMPAT: a query for the search domain itself leaves no name to look up, and fails (CoreDNS dnsutil.TrimZone).
      if (firstDomain === name)
        return failOutcome(rcode.SERVFAIL, `trimzone: overshot qname: ${query.name}for zone ${firstDomain}`)
      const walked = walkSearchPath(query, context, baseNameOf(query.name, firstDomain), searchPath)
      return whenResolved(walked, ({ outcome, hasFoundName, skippedCount }) => {
        const { answeredBy, server } = context
        // The `plugin` label of CoreDNS's metrics is the plugin that writes the response.
        answeredBy.plugin = 'autopath'
        if (hasFoundName) ports.metrics.add('coredns_autopath_success_total', [server.server])
        // The response may be pre-encoded only if it came from a single lookup, which sets `skippedCount`, and the
        // cache plugin allows resending the result of that lookup.
        const cacheResendPermit = answeredBy.repeat
        if (skippedCount !== undefined && cacheResendPermit !== undefined)
          answeredBy.condition = new SameSearchPathCondition(searchStateOf(server), query, firstDomain, skippedCount)
        return outcome
      })
    },
  }
}

interface WalkResult {
  readonly outcome: Outcome
  /** Whether one of the candidate names exists. */
  readonly hasFoundName: boolean
  /**
   * Set only if the first lookup found an existing name. It is the number of candidates before that name, all of which
   * were skipped because they are known not to exist.
   */
  readonly skippedCount?: number | undefined
}

/**
 * Looks up `base` with each search domain in turn, until a reply is not NXDOMAIN or a plugin fails with an error
 * message. `context.next` performs a lookup by calling the later plugins.
 */
function walkSearchPath(
  query: Query,
  context: Context,
  base: string,
  searchPath: readonly Name[],
): Eventually<WalkResult> {
  let lookupCount = 0
  // Tries the candidates from `index` on. `originalOutcome` is the outcome for the first candidate, which is the name
  // in the client's query. It is `undefined` until that has been looked up, and stays so if it was skipped.
  const tryCandidate = (index: number, originalOutcome: Outcome | undefined): Eventually<WalkResult> => {
    const domain = searchPath[index]
    // If no candidate exists, the client gets the response for its original name.
    if (domain === undefined)
      return whenResolved(originalOutcome ?? context.next(query), (outcome) => ({ outcome, hasFoundName: false }))
    const candidate = candidateOf(base, domain)
    // `isObserved` means that the query is traced for debugging. No lookup is skipped then, so that all are shown.
    if (!context.isObserved && isKnownAbsent(candidate, query.type, context.server))
      return tryCandidate(index + 1, originalOutcome)
    lookupCount++
    return whenResolved(context.next({ ...query, name: candidate }), (outcome) => {
      if (outcome.kind === 'fail' && outcome.error !== undefined) return { outcome, hasFoundName: false }
      const isMiss = outcome.kind !== 'reply' || outcome.reply.rcode === rcode.NXDOMAIN
      if (isMiss) return tryCandidate(index + 1, index === 0 ? outcome : originalOutcome)
      const skippedCount = lookupCount === 1 ? index : undefined
      return {
        outcome: replyOutcome(withCnameFromQueryName(outcome.reply, query.name)),
        hasFoundName: true,
        skippedCount,
      }
    })
  }
  return tryCandidate(0, undefined)
}

/** Prepends a CNAME from the query name to the first owner name in the answer that differs from it. */
function withCnameFromQueryName(reply: Reply, name: Name): Reply {
  const target = reply.answer.find((record) => foldName(record.name) !== foldName(name))
  if (target === undefined) return reply
  return { ...reply, answer: [nameRecord(name, rrType.CNAME, target.ttlSeconds, target.name), ...reply.answer] }
}

/** Returns the domains of the last `search` line of a resolv.conf, followed by `''` for the bare name. */
function parseSearchPath(resolvConf: string): Name[] {
  const names = searchDomainsOf(resolvConf)
  return names.length === 0 ? [] : [...names, '']
}
