// Starts the plugins of a parsed Corefile, and routes each query to the plugin chain of the matching server block. It
// opens no sockets: the daemon, `createResolver` or a test passes decoded queries to `Listener.answer`.
//
// Terms:
// - A `ServerPlan` is the validated configuration of one server block.
// - `Ports` is the interface through which plugins do I/O. It is unrelated to network ports.
// - `ServerFacts` identifies the listener, zone and view of a query.
// - `answeredBy` is a mutable record in which the plugins note how they produced a reply.
// - `Eventually<T>` is a T or a promise of one. `whenReady` is its `then`, and is synchronous for a plain T.
// - To *resend* a reply is to store its encoded bytes, and answer a repeated query with them without running the
//   plugins. The caller does that ("pre-encoding"). This file only tells it when that is safe.

import {
  type ChainContext,
  type ChainObserver,
  composeChain,
  handlesQueries,
  type NamedPlugin,
  type PluginChain,
} from '../chain/chain.ts'
import type { Context, MetadataLabels, ResendCondition, ResendPermit, ServerFacts } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import type { BlockKey } from '../corefile/directive.ts'
import { foldName, isUnder, isValidName, type Name } from '../message/name.ts'
import { type Eventually, failed, type Outcome, whenReady } from '../message/outcome.ts'
import { type Query, withNormalizedClient } from '../message/query.ts'
import { opcode, rcode, rrClass, rrType } from '../message/record-types.ts'
import { emptyReply, failureReply, type Reply } from '../message/reply.ts'
import type { ServerPlan } from '../plan/server-plans.ts'
import type { RewriteRule } from '../plugins/rewrite/rewrite-rules.ts'
import { negotiateOpt } from '../wire/edns.ts'
import { truncateReply } from '../wire/writer.ts'
import { createErrorBoundary, type ErrorBoundary } from './error-boundary.ts'
import { groupByAddress, type ListenerGroup } from './listener-groups.ts'
import { autopathPreEncoding, cachePreEncoding, kubernetesPreEncoding } from './pre-encoding.ts'

/** What the server sends for a query: one response, the messages of a zone transfer, or nothing. */
export type Answer =
  | {
      readonly kind: 'reply'
      readonly reply: Reply
      /** The listener, zone and view that handled the query. */
      readonly facts: ServerFacts
      /** The plugin that answered, or an empty string if the server built the reply itself. */
      readonly plugin: string
      /** Set if the cache allows resending this reply without running the plugins. */
      readonly repeat?: ResendPermit
      /** Restricts the resending that `repeat` allows to certain clients. */
      readonly condition?: ResendCondition
      /**
       * Set if watching the Kubernetes objects behind the query name is not enough to tell how long the reply may be
       * resent. Either a plugin looked up another name, such as a CNAME target, or the `cache` plugin controls the
       * reply's lifetime. Never set together with `repeat`.
       */
      readonly hasOtherInputs?: boolean
    }
  | { readonly kind: 'stream'; readonly replies: readonly Reply[]; readonly facts: ServerFacts }
  | { readonly kind: 'none'; readonly facts: ServerFacts }

/** A server block with its running plugins. */
export interface RunningBlock {
  readonly plan: ServerPlan
  /** The name in the block's `view` directive, or an empty string. */
  readonly view: string
  readonly plugins: readonly NamedPlugin[]
}

/** The running server blocks of a Corefile, grouped into listeners. It opens no sockets. */
export interface DnsServer {
  readonly blocks: readonly RunningBlock[]
  /** Listeners, one for each scheme, port and set of bind addresses. */
  readonly listeners: readonly Listener[]
  /** Returns the names of the plugins that are not ready. */
  notReady(): readonly string[]
  close(): void
}

/** The server blocks that share an address and port. Call `answer` to query them. */
export interface Listener {
  readonly scheme: BlockKey['scheme']
  readonly port: number
  /** The bind addresses. An empty list means all addresses. */
  readonly bind: readonly string[]
  readonly zones: readonly Name[]
  readonly blocks: readonly RunningBlock[]
  /**
   * Answers a query. A caller that does not inspect the reply's records can set `acceptsEncoded`. Records from an
   * upstream may then stay in wire format, in `Reply.encoded`. Plugins see the client `::ffff:10.0.0.5` as `10.0.0.5`,
   * and `fe80::1%eth0` as `fe80::1`.
   */
  answer(query: Query, observe?: ChainObserver, acceptsEncoded?: boolean): Eventually<Answer>
}

/** One zone of a server block, with the block's plugin chain. */
interface ServedZone {
  readonly zone: Name
  readonly block: RunningBlock
  readonly chain: PluginChain
  /** Whether any plugin of the block handles queries. If not, queries get REFUSED. */
  readonly hasHandlers: boolean
  /** The plugins that decide whether this block handles a query. */
  readonly viewPlugins: readonly NamedPlugin[]
  readonly serverInfo: ServerFacts
}

/** What a listener needs to answer queries. */
interface ListenerState {
  readonly ports: Ports
  /** Logs and counts the exceptions of plugins. */
  readonly boundary: ErrorBoundary
  readonly zonesLongestFirst: readonly ServedZone[]
  readonly acceptsOtherClasses: boolean
  /** The answer to a query that no server block handles. */
  readonly refused: Answer
}

/** The maximum nesting of internal lookups. COMPAT: CoreDNS has no limit, and recurses until it runs out of memory. */
const maxLookupDepth = 64

/**
 * Starts the plugins of the plans from `serverPlans`. Use `plainPorts` to serve manifests offline, and call `close`
 * when done. Most programs need `createResolver`, which takes objects and a Corefile directly.
 */
export function createDnsServer(plans: readonly ServerPlan[], ports: Ports): DnsServer {
  const blocks = startBlocks(plans, ports)
  const echoedCodes = new Set(blocks.flatMap(echoedOptionCodes))
  const boundary = createErrorBoundary(ports)
  const listeners = groupByAddress(blocks, ports).map((group) => createListener(group, ports, echoedCodes, boundary))
  const plugins = blocks.flatMap((block) => block.plugins)
  return {
    blocks,
    listeners,
    notReady: () => plugins.flatMap(({ name, plugin }) => (plugin.isReady?.() === false ? [name] : [])),
    close() {
      // An exception in one plugin must not prevent the others from closing.
      for (const { name, plugin } of plugins) boundary.guard(`plugin ${name}`, () => plugin.close?.())()
    },
  }
}

/** Creates the plugins of all blocks. If one throws, those that were already created are closed. */
function startBlocks(plans: readonly ServerPlan[], ports: Ports): RunningBlock[] {
  const started: NamedPlugin[] = []
  const startBlock = (plan: ServerPlan): RunningBlock => {
    const blockStart = started.length
    for (const { definition, config } of plan.plugins)
      started.push({ name: definition.name, plugin: definition.create(config, ports, plan.facts) })
    const plugins = started.slice(blockStart)
    // `join` lets a plugin find the other plugins of its block.
    for (const { plugin } of plugins) plugin.join?.(plugins)
    return { plan, view: viewNameOf(plan), plugins }
  }
  try {
    return plans.map(startBlock)
  } catch (error) {
    for (const { plugin } of started) plugin.close?.()
    throw error
  }
}

function viewNameOf(plan: ServerPlan): string {
  const config = plan.plugins.find(({ definition }) => definition.name === 'view')?.config
  return (config as { readonly name?: string } | undefined)?.name ?? ''
}

/** Returns the codes of the EDNS options that a block's rewrite rules echo. */
function echoedOptionCodes({ plan }: RunningBlock): number[] {
  const configs = plan.plugins.filter(({ definition }) => definition.name === 'rewrite').map(({ config }) => config)
  const rules = configs.flatMap((config) => (config as { readonly rules: readonly RewriteRule[] }).rules)
  return rules.map((rule) => rule.echoedOptionCode).filter((code) => code !== undefined)
}

function createListener(
  group: ListenerGroup<RunningBlock>,
  ports: Ports,
  echoedCodes: ReadonlySet<number>,
  boundary: ErrorBoundary,
): Listener {
  const { scheme, port, bind } = group
  const serverLabel = `${scheme}://${bind[0] ?? ''}:${port}`
  const servedZones = servedZonesOf(group, serverLabel, ports)
  // CoreDNS counts the queries that reach no server block under the zone `dropped`.
  const noBlockInfo: ServerFacts = { server: serverLabel, zone: 'dropped', view: '', isMeasured: true }
  const state: ListenerState = {
    ports,
    boundary,
    zonesLongestFirst: servedZones.toSorted((a, b) => b.zone.length - a.zone.length),
    // COMPAT: queries of classes other than IN are accepted only if some block of the listener has the `chaos`,
    // `forward` or `proxy` plugin.
    acceptsOtherClasses: servedZones.some(({ block }) =>
      block.plugins.some(({ name }) => name === 'chaos' || name === 'forward' || name === 'proxy'),
    ),
    refused: { kind: 'reply', reply: { ...emptyReply, rcode: rcode.REFUSED }, facts: noBlockInfo, plugin: '' },
  }
  return {
    scheme,
    port,
    bind,
    zones: [...new Set(servedZones.map(({ zone }) => zone))],
    blocks: [...new Set(servedZones.map(({ block }) => block))],
    answer(query, observe, acceptsEncoded) {
      const pending = answerQuery(state, withNormalizedClient(query), [], { plugin: '' }, observe, acceptsEncoded)
      if (query.edns === undefined || echoedCodes.size === 0) return pending
      return whenReady(pending, (result) => echoOptions(result, query, echoedCodes))
    },
  }
}

function servedZonesOf({ members }: ListenerGroup<RunningBlock>, serverLabel: string, ports: Ports): ServedZone[] {
  const viewPluginsOf = ({ plugins }: RunningBlock): NamedPlugin[] =>
    plugins.filter(({ plugin }) => plugin.admits !== undefined)
  // The `…PreEncoding` functions say which replies may be resent. If the listener has views, the choice of block
  // depends on the client, so the replies of `kubernetes` and `cache` must not be. The conditions for `autopath` still
  // apply, because they concern only its own queries, which stay within the block.
  const hasViews = members.some(({ block }) => viewPluginsOf(block).length > 0)
  const zones = members.map(({ zone }) => zone)
  return members.map(({ zone, block }) => {
    const { plugins, view } = block
    const serverInfo: ServerFacts = {
      server: serverLabel,
      zone,
      view,
      isMeasured: plugins.some(({ name }) => name === 'prometheus'),
      ...(hasViews
        ? {}
        : { ...kubernetesPreEncoding(plugins, zones, () => ports.nowMs()), ...cachePreEncoding(plugins) }),
      ...autopathPreEncoding(plugins, () => ports.nowMs()),
    }
    return {
      zone,
      block,
      chain: composeChain(plugins),
      hasHandlers: handlesQueries(plugins),
      viewPlugins: viewPluginsOf(block),
      serverInfo,
    }
  })
}

/** Answers a client's query, for which `outerLookups` is empty, or a plugin's internal lookup. */
function answerQuery(
  listener: ListenerState,
  query: Query,
  outerLookups: readonly Query[],
  answeredBy: Context['answeredBy'],
  observe?: ChainObserver,
  acceptsEncoded = false,
): Eventually<Answer> {
  const { refused } = listener
  if (query.class !== rrClass.IN && !listener.acceptsOtherClasses) return refused
  if ((query.edns?.version ?? 0) !== 0) {
    // Unlike the REFUSED responses here, BADVERS is not counted in metrics. Its OPT record has a UDP size of 0.
    const serverInfo = { ...refused.facts, isMeasured: false }
    return { kind: 'reply', reply: { ...emptyReply, rcode: rcode.BADVERS, udpSize: 0 }, facts: serverInfo, plugin: '' }
  }
  const servedZone = chooseBlock(listener.zonesLongestFirst, query)
  if (servedZone === undefined || !servedZone.hasHandlers) return refused
  const context: ChainContext = {
    server: servedZone.serverInfo,
    metadata: new Map(),
    answeredBy,
    lookup: (inner) => internalLookup(listener, inner, outerLookups, answeredBy),
    observe,
    acceptsEncoded,
  }
  return runGuarded(servedZone, query, context, listener.boundary)
}

/**
 * Chooses the server block for a query: the one with the longest matching zone whose view admits the query.
 *
 * DS queries are the exception, because DS records belong to the parent zone. They go to the last admitting block of
 * the shortest matching zone. For them, the root zone counts only if the name is `.` or no other zone matches (ServeDNS
 * in CoreDNS core/dnsserver/server.go). `servedZones` must be sorted longest first.
 */
function chooseBlock(servedZones: readonly ServedZone[], query: Query): ServedZone | undefined {
  const name = foldName(query.name)
  const matchesQuery = ({ zone, block, viewPlugins }: ServedZone): boolean =>
    isUnder(zone, name) && viewPlugins.every(({ plugin }) => plugin.admits?.(query, labelsFor(block, query)))
  if (query.type !== rrType.DS || query.opcode !== opcode.QUERY) return servedZones.find(matchesQuery)
  const matching = servedZones.filter(matchesQuery)
  const candidates = name === '.' ? matching : matching.filter(({ zone }) => zone !== '.')
  return candidates.at(-1) ?? matching[0]
}

/** Collects a block's metadata labels for a query, so that its view can read them. */
function labelsFor({ plugins }: RunningBlock, query: Query): MetadataLabels {
  const labels: MetadataLabels = new Map()
  plugins.find(({ name }) => name === 'metadata')?.plugin.metadata?.(query, labels)
  return labels
}

/**
 * Runs a plugin's internal lookup, such as that of a CNAME target. `outerLookups` are the internal lookups that led to
 * this one, so a query that is already among them is a loop.
 */
function internalLookup(
  listener: ListenerState,
  query: Query,
  outerLookups: readonly Query[],
  callerAnsweredBy: Context['answeredBy'],
): Eventually<Reply | undefined> {
  const { ports } = listener
  const isLoop = outerLookups.some(({ name, type }) => type === query.type && foldName(name) === foldName(query.name))
  if (isLoop || outerLookups.length >= maxLookupDepth || !isValidName(query.name)) return undefined
  const inner = { ...query, opcode: opcode.QUERY, class: rrClass.IN }
  const startMs = ports.nowMs()
  const answeredBy: Context['answeredBy'] = { plugin: '' }
  return whenReady(answerQuery(listener, inner, [...outerLookups, inner], answeredBy), (result) => {
    // Record the looked-up names for the query that caused this lookup, so that the cache evicts that query's reply
    // when one of them changes.
    callerAnsweredBy.aliases = [...(callerAnsweredBy.aliases ?? []), inner.name, ...(answeredBy.aliases ?? [])]
    const lookupResult = result.kind === 'reply' ? { reply: result.reply, plugin: result.plugin } : { plugin: '' }
    // `askedItself` counts the internal lookup in the metrics.
    ports.askedItself?.(inner, result.facts, lookupResult, ports.nowMs() - startMs)
    return result.kind === 'reply' ? truncateReply(inner, result.reply) : undefined
  })
}

/** Runs a block's chain, and turns an exception into SERVFAIL. With the `debug` plugin, the exception is rethrown. */
function runGuarded(
  servedZone: ServedZone,
  query: Query,
  context: ChainContext,
  boundary: ErrorBoundary,
): Eventually<Answer> {
  const finish = (outcome: Outcome): Answer =>
    dropIfRcodeNeedsOpt(answerOf(outcome, servedZone.serverInfo, context.answeredBy), query)
  const recover = (cause: unknown): Answer => {
    if (servedZone.block.plugins.some(({ name }) => name === 'debug')) throw cause
    boundary.report(servedZone.serverInfo.server, cause)
    context.observe?.abort?.(cause)
    return finish(failed(rcode.SERVFAIL))
  }
  try {
    const outcome = servedZone.chain(query, context)
    return outcome instanceof Promise ? outcome.then(finish, recover) : finish(outcome)
  } catch (cause) {
    return recover(cause)
  }
}

/** Converts the result of a plugin chain to what the server sends, with the plugins' notes on resending it. */
function answerOf(outcome: Outcome, serverInfo: ServerFacts, answeredBy: Context['answeredBy']): Answer {
  // `aliases` lists the names that plugins looked up for this reply, and `isCacheable` is set by the cache plugin.
  const { plugin, repeat, condition, aliases, isCacheable } = answeredBy
  switch (outcome.kind) {
    case 'reply':
      if (repeat !== undefined && condition !== undefined)
        return { kind: 'reply', reply: outcome.reply, facts: serverInfo, plugin, repeat, condition }
      if (repeat !== undefined) return { kind: 'reply', reply: outcome.reply, facts: serverInfo, plugin, repeat }
      return aliases === undefined && isCacheable !== true
        ? { kind: 'reply', reply: outcome.reply, facts: serverInfo, plugin }
        : { kind: 'reply', reply: outcome.reply, facts: serverInfo, plugin, hasOtherInputs: true }
    case 'fail':
      return { kind: 'reply', reply: failureReply(outcome), facts: serverInfo, plugin: '' }
    case 'stream':
      return { kind: 'stream', replies: outcome.replies, facts: serverInfo }
    case 'drop':
    case 'next':
      return { kind: 'none', facts: serverInfo }
  }
}

/**
 * COMPAT: drops a reply that has an extended RCODE (above 15) but no OPT record, which holds the upper bits of that
 * code.
 */
function dropIfRcodeNeedsOpt(answer: Answer, query: Query): Answer {
  const cannotEncodeRcode =
    answer.kind === 'reply' && answer.reply.rcode > 15 && negotiateOpt(query, answer.reply) === undefined
  return cannotEncodeRcode ? { kind: 'none', facts: answer.facts } : answer
}

/**
 * Copies into the reply those EDNS options of the query whose code a `rewrite edns0 local` rule names. Does nothing if
 * the reply is BADVERS or already has options. COMPAT: a rule has this effect in every server block, not only in its
 * own (CoreDNS edns.SetSupportedOption).
 */
function echoOptions(answer: Answer, query: Query, echoedCodes: ReadonlySet<number>): Answer {
  if (answer.kind !== 'reply' || answer.reply.rcode === rcode.BADVERS) return answer
  if (answer.reply.ednsOptions || answer.reply.repeatedOptions) return answer
  const options = (query.edns?.options ?? []).filter(({ code }) => echoedCodes.has(code))
  return options.length === 0 ? answer : { ...answer, reply: { ...answer.reply, repeatedOptions: options } }
}
