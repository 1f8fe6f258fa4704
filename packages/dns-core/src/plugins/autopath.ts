// Walks the search path of a pod on its behalf, so that it gets its answer to the first question.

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
  /** `@kubernetes` names the plugin that knows the path; otherwise a resolv.conf. */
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
  const fixed = searchOf(text ?? '')
  const { path } = config
  const startError =
    text === undefined ? `failed to parse "${path}": open ${path}: no such file or directory` : undefined
  let pathOf = (_query: Query): readonly Name[] => fixed
  const searches = new Map<ServerFacts, Search>()
  const searchIn = (server: ServerFacts): Search => {
    const search = searches.get(server) ?? followSearch(server, pathOf, ports)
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
      if (first === undefined || !isUnder(first, name)) return next
      // COMPAT: the search entry itself leaves nothing to look up (CoreDNS dnsutil.TrimZone).
      if (first === name) return failed(rcode.SERVFAIL, `trimzone: overshot qname: ${query.name}for zone ${first}`)
      const walked = walk(query, context, baseOf(query.name, first), path)
      return whenReady(walked, ({ outcome, isHit, absentCount }) => {
        // CoreDNS's metrics name the plugin that writes the response.
        context.answeredBy.plugin = 'autopath'
        if (isHit) ports.metrics.add('coredns_autopath_success_total', [context.server.server])
        if (absentCount !== undefined && context.answeredBy.repeat !== undefined)
          context.answeredBy.condition = new SameWalk(searchIn(context.server), query, first, absentCount)
        return outcome
      })
    },
  }
}

interface Walked {
  readonly outcome: Outcome
  readonly isHit: boolean
  /** For a hit on the first name that was looked up: how many names before it were known to be absent. */
  readonly absentCount?: number | undefined
}

function walk(query: Query, context: Context, base: string, path: readonly Name[]): Eventually<Walked> {
  let lookups = 0
  const step = (index: number, first: Outcome | undefined): Eventually<Walked> => {
    const entry = path[index]
    // After the last entry, the client gets the answer for the name that it asked.
    if (entry === undefined) return whenReady(first ?? context.next(query), (outcome) => ({ outcome, isHit: false }))
    const candidate = candidateOf(base, entry)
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

/** Whether the later plugins are certain to answer NXDOMAIN, because the cluster has no such namespace or Service. */
function isKnownAbsent(name: Name, type: number, { searched }: ServerFacts): boolean {
  return searched !== undefined && coveringAncestorOf(foldName(name), type, searched) !== undefined
}

/** The name that the client looks for, before it appended the first entry of its search list. */
function baseOf(name: Name, first: Name): string {
  return name.slice(0, name.length - first.length).replace(/\.$/, '')
}

function candidateOf(base: string, entry: Name): Name {
  return joinName(base, entry === '' ? '.' : entry)
}

/** What the walks of one listener and zone share. */
interface Search {
  readonly server: ServerFacts
  readonly successes: { value: number }
  /** Grows whenever a name may have appeared or gone. */
  changes: number
  pathOf(query: Query): readonly Name[]
}

function followSearch(server: ServerFacts, pathOf: Search['pathOf'], { metrics }: Ports): Search {
  const successes = metrics.counter('coredns_autopath_success_total', [server.server])
  const search: Search = { server, successes, changes: 0, pathOf }
  server.searched?.index.onChange(() => search.changes++)
  server.searched?.skipped?.onChange?.(() => search.changes++)
  return search
}

/** Holds while a client's walk would go straight to the same cache entry. */
class SameWalk implements RepeatCondition {
  private readonly search: Search
  private readonly name: Name
  private readonly type: number
  /** The first entry of a search list, which has the client's namespace, determines the others. */
  private readonly first: Name
  private readonly absentCount: number
  private checkedAt = -1

  constructor(search: Search, { name, type }: Query, first: Name, absentCount: number) {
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

/** Puts a CNAME from the asked name to the owner of the first record that has another owner in front. */
function withAlias(reply: Reply, name: Name): Reply {
  const other = reply.answer.find((record) => foldName(record.name) !== foldName(name))
  if (other === undefined) return reply
  return { ...reply, answer: [nameRecord(name, rrType.CNAME, other.ttlSeconds, other.name), ...reply.answer] }
}

function searchOf(resolvConf: string): Name[] {
  const lines = resolvConf.split('\n').map((line) => line.trim().split(/\s+/))
  const last = lines.filter(([word]) => word === 'search').pop() ?? []
  const names = last.slice(1).map((domain) => (domain.endsWith('.') ? domain : `${domain}.`))
  return names.length === 0 ? [] : [...names, '']
}
