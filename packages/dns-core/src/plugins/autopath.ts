// The `autopath` plugin: walks a client's DNS search path on the server, so that the client's first query gets the
// final answer, through a CNAME.

import { coveringAncestorOf } from '../chain/covering-ancestor.ts'
import {
  type Context,
  definePlugin,
  type Plugin,
  type PluginDefinition,
  type Ports,
  type RepeatCondition,
  type ServerFacts,
} from '../chain/plugin.ts'
import { foldName, isUnder, joinName, longestZone, type Name } from '../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../message/outcome.ts'
import { type PeerAddress, type Query, queryOf } from '../message/query.ts'
import { nameRecord } from '../message/record.ts'
import { rcode, rrType } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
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
  args: { min: 0, max: Number.POSITIVE_INFINITY },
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
  const text = config.path === undefined ? '' : ports.readFile(config.path)
  const resolvConfPath = parseSearchPath(text ?? '')
  const { path } = config
  const startError =
    text === undefined ? `failed to parse "${path}": open ${path}: no such file or directory` : undefined
  let pathOf = (_query: Query): readonly Name[] => resolvConfPath
  const searches = new Map<ServerFacts, SearchState>()
  const searchStateOf = (server: ServerFacts): SearchState => {
    const search = searches.get(server) ?? createSearchState(server, pathOf, ports)
    searches.set(server, search)
    return search
  }
  return {
    startError,
    join(plugins) {
      const source = plugins.find(({ name }) => name === config.plugin)?.plugin
      if (source?.searchPath !== undefined) pathOf = (query) => source.searchPath?.(query) ?? []
    },
    handle(query, context) {
      const name = foldName(query.name)
      if (longestZone(config.zones, name) === undefined) return next
      const path = pathOf(query)
      const [first] = path
      // A resolver's first attempt appends the first search domain. Any other query is not the start of a search.
      if (first === undefined || !isUnder(first, name)) return next
      // COMPAT: a query for the search domain itself leaves no name to look up, and fails (CoreDNS dnsutil.TrimZone).
      if (first === name) return failed(rcode.SERVFAIL, `trimzone: overshot qname: ${query.name}for zone ${first}`)
      const walked = walk(query, context, baseOf(query.name, first), path)
      return whenReady(walked, ({ outcome, isHit, absentCount }) => {
        // CoreDNS's metrics name the plugin that writes the response.
        context.answeredBy.plugin = 'autopath'
        if (isHit) ports.metrics.add('coredns_autopath_success_total', [context.server.server])
        // `repeat` means that the cache allows this response to be stored pre-encoded, and resent without running the
        // plugins. That is correct only for clients with the same search path, which `SameWalk` checks.
        if (absentCount !== undefined && context.answeredBy.repeat !== undefined)
          context.answeredBy.condition = new SameWalk(searchStateOf(context.server), query, first, absentCount)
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
   * The number of leading candidates that were skipped because they are known not to exist. Set only if the very next
   * candidate exists, so that one lookup was enough.
   */
  readonly absentCount?: number | undefined
}

/** Looks up `base` with each search domain in turn, until a reply is not NXDOMAIN. */
function walk(query: Query, context: Context, base: string, path: readonly Name[]): Eventually<WalkResult> {
  let lookups = 0
  // `first` is the outcome for the first candidate, which is the name in the client's query.
  const step = (index: number, first: Outcome | undefined): Eventually<WalkResult> => {
    const entry = path[index]
    // If no candidate exists, the client gets the response for its original name.
    if (entry === undefined) return whenReady(first ?? context.next(query), (outcome) => ({ outcome, isHit: false }))
    const candidate = candidateOf(base, entry)
    // A traced query (`dns explain`) takes no shortcut, so that every lookup is shown.
    if (!context.isObserved && isKnownAbsent(candidate, query.type, context.server)) return step(index + 1, first)
    lookups++
    return whenReady(context.next({ ...query, name: candidate }), (outcome) => {
      if (outcome.kind === 'fail' && outcome.error !== undefined) return { outcome, isHit: false }
      const isMiss = outcome.kind !== 'reply' || outcome.reply.rcode === rcode.NXDOMAIN
      if (isMiss) return step(index + 1, index === 0 ? outcome : first)
      const absentCount = lookups === 1 ? index : undefined
      return { outcome: replied(withAlias(outcome.reply, query.name)), isHit: true, absentCount }
    })
  }
  return step(0, undefined)
}

/**
 * Reports whether the later plugins are certain to answer NXDOMAIN, because the cluster has no such namespace or
 * Service.
 */
function isKnownAbsent(name: Name, type: number, { searched }: ServerFacts): boolean {
  return searched !== undefined && coveringAncestorOf(foldName(name), type, searched) !== undefined
}

/** Returns the name that the client is resolving, by removing the first search domain from the query name. */
function baseOf(name: Name, first: Name): string {
  return name.slice(0, name.length - first.length).replace(/\.$/, '')
}

/** Appends a search domain to `base`. The empty entry at the end of a search path gives the bare name. */
function candidateOf(base: string, entry: Name): Name {
  return joinName(base, entry === '' ? '.' : entry)
}

/** The state that all `SameWalk` conditions of one listener and zone share. */
interface SearchState {
  readonly server: ServerFacts
  readonly successes: { value: number }
  /** Incremented whenever a name may have been added or removed. */
  changes: number
  pathOf(query: Query): readonly Name[]
}

function createSearchState(server: ServerFacts, pathOf: SearchState['pathOf'], { metrics }: Ports): SearchState {
  const successes = metrics.counter('coredns_autopath_success_total', [server.server])
  const search: SearchState = { server, successes, changes: 0, pathOf }
  server.searched?.index.onChange(() => search.changes++)
  server.searched?.skipped?.onChange?.(() => search.changes++)
  return search
}

/**
 * The condition for resending a pre-encoded `autopath` response: the client's search path must still lead directly to
 * the same cache entry.
 */
class SameWalk implements RepeatCondition {
  private readonly search: SearchState
  private readonly name: Name
  private readonly type: number
  /** The first search domain. It contains the client's namespace, and determines the other domains. */
  private readonly first: Name
  private readonly absentCount: number
  /** The value of `search.changes` when the skipped candidates were last verified. */
  private checkedAt = -1

  constructor(search: SearchState, { name, type }: Query, first: Name, absentCount: number) {
    this.search = search
    this.name = name
    this.type = type
    this.first = first
    this.absentCount = absentCount
  }

  holdsFor(client: PeerAddress): boolean {
    const { search, name, type, first } = this
    const path = search.pathOf(queryOf(name, type, { client }))
    if (path[0] !== first) return false
    if (this.checkedAt === search.changes) return true
    const base = baseOf(name, first)
    const firstPossible = path.findIndex((entry) => !isKnownAbsent(candidateOf(base, entry), type, search.server))
    if (firstPossible !== this.absentCount) return false
    this.checkedAt = search.changes
    return true
  }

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
  const lines = resolvConf.split('\n').map((line) => line.trim().split(/\s+/))
  const last = lines.filter(([keyword]) => keyword === 'search').pop() ?? []
  const names = last.slice(1).map((domain) => (domain.endsWith('.') ? domain : `${domain}.`))
  return names.length === 0 ? [] : [...names, '']
}
