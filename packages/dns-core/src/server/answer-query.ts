// Answers one DNS query for a listener of dns-server.ts: chooses the Corefile's server block, runs its plugin chain,
// and converts the outcome to an `Answer`. The result is an `Eventually`: a value, or a promise if a plugin is
// asynchronous. `whenResolved` is its `then`.
//
// The caller may store the bytes of a reply and *resend* them for a repeated query, without running the plugins. An
// `Answer` says when that is safe.

import type { ChainContext, ChainObserver, NamedPlugin, PluginChain } from '../chain/chain.ts'
import type { Context, MetadataLabels, ResendCondition, ResendPermit, ServerFacts } from '../chain/plugin.ts'
import type { Ports } from '../chain/ports.ts'
import { foldName, isUnder, isValidName, type Name } from '../message/name.ts'
import { type Eventually, failOutcome, type Outcome, whenResolved } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { opcode, rcode, rrClass, rrType } from '../message/record-types.ts'
import { emptyReply, failureReply, type Reply } from '../message/reply.ts'
import type { ServerPlan } from '../plan/server-plans.ts'
import { negotiateOpt } from '../wire/edns.ts'
import { truncateReply } from '../wire/writer.ts'
import type { ErrorBoundary } from './error-boundary.ts'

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

/** One zone of a server block, with the block's plugin chain. */
export interface ServedZone {
  readonly zone: Name
  readonly block: RunningBlock
  readonly chain: PluginChain
  /** Whether any plugin of the block handles queries. If not, queries get REFUSED. */
  readonly hasHandlers: boolean
  /** The plugins that decide whether this block handles a query. */
  readonly viewPlugins: readonly NamedPlugin[]
  /** The listener, zone and view, as plugins and metrics see them. */
  readonly serverInfo: ServerFacts
}

/** What a listener needs to answer queries. */
export interface ListenerState {
  /** The interface through which plugins do I/O. It is unrelated to network ports. */
  readonly ports: Ports
  /** Logs and counts the exceptions of plugins. */
  readonly errorBoundary: ErrorBoundary
  readonly zonesLongestFirst: readonly ServedZone[]
  /** Whether queries of classes other than IN are answered. */
  readonly acceptsOtherClasses: boolean
  /** The answer to a query that no server block handles. */
  readonly refusedAnswer: Answer
}

/** The maximum nesting of internal lookups. COMPAT: CoreDNS has no limit, and recurses until it runs out of memory. */
const maxLookupDepth = 64

/**
 * Answers a client's query, for which `outerLookups` is empty, or a plugin's internal lookup.
 *
 * @param answeredBy - a mutable record in which the plugins note how they produced the reply
 */
export function answerQuery(
  listener: ListenerState,
  query: Query,
  outerLookups: readonly Query[],
  answeredBy: Context['answeredBy'],
  observe?: ChainObserver,
  acceptsEncoded = false,
): Eventually<Answer> {
  const { refusedAnswer } = listener
  if (query.class !== rrClass.IN && !listener.acceptsOtherClasses) return refusedAnswer
  if ((query.edns?.version ?? 0) !== 0) {
    // Unlike the REFUSED responses here, BADVERS is not counted in metrics. Its OPT record has a UDP size of 0.
    const serverInfo = { ...refusedAnswer.facts, isMeasured: false }
    return { kind: 'reply', reply: { ...emptyReply, rcode: rcode.BADVERS, udpSize: 0 }, facts: serverInfo, plugin: '' }
  }
  const servedZone = chooseServedZone(listener.zonesLongestFirst, query)
  if (servedZone === undefined || !servedZone.hasHandlers) return refusedAnswer
  const context: ChainContext = {
    server: servedZone.serverInfo,
    metadata: new Map(),
    answeredBy,
    lookup: (inner) => runInternalLookup(listener, inner, outerLookups, answeredBy),
    observe,
    acceptsEncoded,
  }
  return runChainGuarded(servedZone, query, context, listener.errorBoundary)
}

/**
 * Chooses the server block for a query: the one with the longest matching zone whose view admits the query.
 *
 * DS queries are the exception, because DS records belong to the parent zone. They go to the last admitting block of
 * the shortest matching zone. For them, the root zone counts only if the name is `.` or no other zone matches (ServeDNS
 * in CoreDNS core/dnsserver/server.go). `servedZones` must be sorted longest first.
 */
function chooseServedZone(servedZones: readonly ServedZone[], query: Query): ServedZone | undefined {
  const name = foldName(query.name)
  const matchesQuery = ({ zone, block, viewPlugins }: ServedZone): boolean =>
    isUnder(zone, name) &&
    viewPlugins.every(({ plugin }) => plugin.admits?.(query, collectMetadataLabels(block, query)))
  if (query.type !== rrType.DS || query.opcode !== opcode.QUERY) return servedZones.find(matchesQuery)
  const matching = servedZones.filter(matchesQuery)
  const candidates = name === '.' ? matching : matching.filter(({ zone }) => zone !== '.')
  return candidates.at(-1) ?? matching[0]
}

/** Collects a block's metadata labels for a query, so that its view can read them. */
function collectMetadataLabels({ plugins }: RunningBlock, query: Query): MetadataLabels {
  const labels: MetadataLabels = new Map()
  plugins.find(({ name }) => name === 'metadata')?.plugin.metadata?.(query, labels)
  return labels
}

/**
 * Runs a plugin's internal lookup, such as that of a CNAME target. `outerLookups` are the internal lookups that led to
 * this one, so a query that is already among them is a loop.
 */
function runInternalLookup(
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
  return whenResolved(answerQuery(listener, inner, [...outerLookups, inner], answeredBy), (result) => {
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
function runChainGuarded(
  servedZone: ServedZone,
  query: Query,
  context: ChainContext,
  boundary: ErrorBoundary,
): Eventually<Answer> {
  const finish = (outcome: Outcome): Answer =>
    dropIfRcodeNeedsOpt(outcomeToAnswer(outcome, servedZone.serverInfo, context.answeredBy), query)
  const recover = (cause: unknown): Answer => {
    if (servedZone.block.plugins.some(({ name }) => name === 'debug')) throw cause
    boundary.report(servedZone.serverInfo.server, cause)
    context.observe?.abort?.(cause)
    return finish(failOutcome(rcode.SERVFAIL))
  }
  try {
    const outcome = servedZone.chain(query, context)
    return outcome instanceof Promise ? outcome.then(finish, recover) : finish(outcome)
  } catch (cause) {
    return recover(cause)
  }
}

/** Converts the result of a plugin chain to what the server sends, with the plugins' notes on resending it. */
function outcomeToAnswer(outcome: Outcome, serverInfo: ServerFacts, answeredBy: Context['answeredBy']): Answer {
  // `aliases` lists the names that plugins looked up for this reply, and `isCacheable` is set by the cache plugin.
  const { plugin, repeat: resendPermit, condition: resendCondition, aliases, isCacheable } = answeredBy
  switch (outcome.kind) {
    case 'reply': {
      const { reply } = outcome
      if (resendPermit !== undefined && resendCondition !== undefined)
        return { kind: 'reply', reply, facts: serverInfo, plugin, repeat: resendPermit, condition: resendCondition }
      if (resendPermit !== undefined) return { kind: 'reply', reply, facts: serverInfo, plugin, repeat: resendPermit }
      return aliases === undefined && isCacheable !== true
        ? { kind: 'reply', reply, facts: serverInfo, plugin }
        : { kind: 'reply', reply, facts: serverInfo, plugin, hasOtherInputs: true }
    }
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
export function echoOptions(answer: Answer, query: Query, echoedCodes: ReadonlySet<number>): Answer {
  if (answer.kind !== 'reply' || answer.reply.rcode === rcode.BADVERS) return answer
  if (answer.reply.ednsOptions || answer.reply.repeatedOptions) return answer
  const options = (query.edns?.options ?? []).filter(({ code }) => echoedCodes.has(code))
  return options.length === 0 ? answer : { ...answer, reply: { ...answer.reply, repeatedOptions: options } }
}
