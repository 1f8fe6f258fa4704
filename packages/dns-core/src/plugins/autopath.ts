// The `autopath` plugin: walks a client's DNS search path on the server, so that the client's first query gets the
// final answer, through a CNAME. For example, a Pod that resolves `example.com` first queries
// `example.com.shop.svc.cluster.local`. The plugin removes the first search domain to get the base name, `example.com`,
// and tries the candidates: the base name with each search domain, and finally on its own.
//
// The server may also store the bytes of a cached response ("pre-encode" it), and resend them without running any
// plugin. An `autopath` response is correct only for clients with the same search path, so it is stored with a
// `SameSearchPath` condition, which the server checks for each client.

import { anyArguments } from '../chain/arity.ts'
import { coveringAncestorOf } from '../chain/covering-ancestor.ts'
import type { Context, Plugin, ResendCondition, ServerFacts } from '../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../chain/plugin-definition.ts'
import type { Ports } from '../chain/ports.ts'
import { foldName, isUnder, joinName, longestZone, type Name } from '../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../message/outcome.ts'
import { type PeerAddress, type Query, queryOf } from '../message/query.ts'
import { nameRecord } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { searchDomainsOf } from './shared/resolv-conf.ts'
import { zonesOrBlock } from './shared/zone-arguments.ts'

interface AutopathConfig {
  readonly zones: readonly Name[]
  /** The plugin that supplies the search path, as in `@kubernetes`. If absent, `path` names a resolv.conf. */
  readonly plugin?: string
  readonly path?: string
}

export const autopath: PluginDefinition<AutopathConfig> = definePlugin({
  name: 'autopath',
  summary: 'Resolves the search path of the client on the server, saving round trips.',
  syntax: '[ZONES...] RESOLV-CONF|@PLUGIN',
  args: anyArguments,
  properties: {},
  configure(input) {
    const [directive] = input.directives
    const args = directive?.args ?? []
    if (args.length === 0) input.failPlain('no resolv-conf specified')
    const source = args[args.length - 1]?.text ?? ''
    const zones = zonesOrBlock(input, args.slice(0, -1))
    return source.startsWith('@') ? { zones, plugin: source.slice(1) } : { zones, path: source }
  },
  create: createAutopath,
})

function createAutopath(config: AutopathConfig, ports: Ports): Plugin {
  const { path } = config
  const resolvConf = path === undefined ? '' : ports.readFile(path)
  const startError =
    resolvConf === undefined ? `failed to parse "${path}": open ${path}: no such file or directory` : undefined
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
      const source = plugins.find(({ name }) => name === config.plugin)?.plugin
      if (source?.searchPath !== undefined) searchPathOf = (query) => source.searchPath?.(query) ?? []
    },
    handle(query, context) {
      const name = foldName(query.name)
      if (longestZone(config.zones, name) === undefined) return next
      const searchPath = searchPathOf(query)
      const [firstDomain] = searchPath
      // A resolver's first attempt appends the first search domain. Any other query is not the start of a search.
      if (firstDomain === undefined || !isUnder(firstDomain, name)) return next
      // COMPAT: a query for the search domain itself leaves no name to look up, and fails (CoreDNS dnsutil.TrimZone).
      if (firstDomain === name)
        return failed(rcode.SERVFAIL, `trimzone: overshot qname: ${query.name}for zone ${firstDomain}`)
      const walked = walk(query, context, baseOf(query.name, firstDomain), searchPath)
      return whenReady(walked, ({ outcome, isHit, skippedCount }) => {
        const { answeredBy, server } = context
        // The `plugin` label of CoreDNS's metrics is the plugin that writes the response.
        answeredBy.plugin = 'autopath'
        if (isHit) ports.metrics.add('coredns_autopath_success_total', [server.server])
        // The response may be pre-encoded only if it came from a single lookup (`skippedCount` is set), and the cache
        // plugin allows resending the result of that lookup (`repeat` is set).
        if (skippedCount !== undefined && answeredBy.repeat !== undefined)
          answeredBy.condition = new SameSearchPath(searchStateOf(server), query, firstDomain, skippedCount)
        return outcome
      })
    },
  }
}

interface WalkResult {
  readonly outcome: Outcome
  /** Whether one of the candidate names exists. */
  readonly isHit: boolean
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
function walk(query: Query, context: Context, base: string, searchPath: readonly Name[]): Eventually<WalkResult> {
  let lookups = 0
  // Tries the candidates from `index` on. `originalOutcome` is the outcome for the first candidate, which is the name
  // in the client's query. It is `undefined` until that has been looked up, and stays so if it was skipped.
  const step = (index: number, originalOutcome: Outcome | undefined): Eventually<WalkResult> => {
    const domain = searchPath[index]
    // If no candidate exists, the client gets the response for its original name.
    if (domain === undefined)
      return whenReady(originalOutcome ?? context.next(query), (outcome) => ({ outcome, isHit: false }))
    const candidate = candidateOf(base, domain)
    // `isObserved` means that the query is traced for debugging. No lookup is skipped then, so that all are shown.
    if (!context.isObserved && isKnownAbsent(candidate, query.type, context.server))
      return step(index + 1, originalOutcome)
    lookups++
    return whenReady(context.next({ ...query, name: candidate }), (outcome) => {
      if (outcome.kind === 'fail' && outcome.error !== undefined) return { outcome, isHit: false }
      const isMiss = outcome.kind !== 'reply' || outcome.reply.rcode === rcode.NXDOMAIN
      if (isMiss) return step(index + 1, index === 0 ? outcome : originalOutcome)
      const skippedCount = lookups === 1 ? index : undefined
      return { outcome: replied(withAlias(outcome.reply, query.name)), isHit: true, skippedCount }
    })
  }
  return step(0, undefined)
}

/**
 * Reports whether the later plugins are certain to answer NXDOMAIN, because the cluster has no such namespace or
 * Service. `searched` gives access to the kubernetes plugin's index of Namespaces and Services.
 */
function isKnownAbsent(name: Name, type: number, { searched: cluster }: ServerFacts): boolean {
  return cluster !== undefined && coveringAncestorOf(foldName(name), type, cluster) !== undefined
}

/** Returns the name that the client is resolving, by removing the first search domain from the query name. */
function baseOf(name: Name, firstDomain: Name): string {
  return name.slice(0, name.length - firstDomain.length).replace(/\.$/, '')
}

/** Appends a search domain to `base`. The empty entry at the end of a search path gives the bare name. */
function candidateOf(base: string, domain: Name): Name {
  return joinName(base, domain === '' ? '.' : domain)
}

/** The state that all `SameSearchPath` conditions of one listener and zone share. */
interface SearchState {
  readonly server: ServerFacts
  /** The counter of `coredns_autopath_success_total`. */
  readonly successes: { value: number }
  /** Incremented whenever a name may have been added or removed. */
  changeCount: number
  searchPathOf(query: Query): readonly Name[]
}

function createSearchState(
  server: ServerFacts,
  searchPathOf: SearchState['searchPathOf'],
  { metrics }: Ports,
): SearchState {
  const successes = metrics.counter('coredns_autopath_success_total', [server.server])
  const search: SearchState = { server, successes, changeCount: 0, searchPathOf }
  const cluster = server.searched
  cluster?.index.onChange(() => search.changeCount++)
  // `cluster.skipped` represents the other plugins, which a pre-encoded response bypasses. They too can add names.
  cluster?.skipped?.onChange?.(() => search.changeCount++)
  return search
}

/**
 * The condition for resending a pre-encoded `autopath` response: the client's search path must still lead directly to
 * the same cache entry.
 */
class SameSearchPath implements ResendCondition {
  private readonly search: SearchState
  private readonly name: Name
  private readonly type: number
  /** The first search domain. It contains the client's namespace, and determines the other domains. */
  private readonly firstDomain: Name
  private readonly skippedCount: number
  /** The value of `search.changeCount` when the skipped candidates were last verified, or -1 before that. */
  private checkedChangeCount = -1

  constructor(search: SearchState, { name, type }: Query, firstDomain: Name, skippedCount: number) {
    this.search = search
    this.name = name
    this.type = type
    this.firstDomain = firstDomain
    this.skippedCount = skippedCount
  }

  /** Reports whether the response may be sent to this client. */
  holdsFor(client: PeerAddress): boolean {
    const { search, name, type, firstDomain } = this
    const searchPath = search.searchPathOf(queryOf(name, type, { client }))
    if (searchPath[0] !== firstDomain) return false
    if (this.checkedChangeCount === search.changeCount) return true
    const base = baseOf(name, firstDomain)
    // The candidates that were skipped must still be known not to exist, and the next one must not be.
    const firstPossibleIndex = searchPath.findIndex(
      (domain) => !isKnownAbsent(candidateOf(base, domain), type, search.server),
    )
    if (firstPossibleIndex !== this.skippedCount) return false
    this.checkedChangeCount = search.changeCount
    return true
  }

  /** Counts a resent response as a success. */
  count(): void {
    this.search.successes.value++
  }
}

/** Prepends a CNAME from the query name to the first owner name in the answer that differs from it. */
function withAlias(reply: Reply, name: Name): Reply {
  const target = reply.answer.find((record) => foldName(record.name) !== foldName(name))
  if (target === undefined) return reply
  return { ...reply, answer: [nameRecord(name, rrType.CNAME, target.ttlSeconds, target.name), ...reply.answer] }
}

/** Returns the domains of the last `search` line of a resolv.conf, followed by `''` for the bare name. */
function parseSearchPath(resolvConf: string): Name[] {
  const names = searchDomainsOf(resolvConf)
  return names.length === 0 ? [] : [...names, '']
}
