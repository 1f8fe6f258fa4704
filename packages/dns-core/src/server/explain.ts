// Traces a DNS query through the plugins that serve one port (a `Listener`), and describes what each plugin did. The
// command `kubewire dns explain` prints the result. It usually runs offline, where forwarding ends in SERVFAIL, so a
// SERVFAIL caused by unreachable upstreams is described as "forwarded" rather than as a failure.
//
// An `Outcome` is what one plugin returns. An `Answer` is the server's final result. In both, the kind `stream` is a
// zone transfer.

import type { Explanation } from '@kubewire/kube-model'
import type { ChainObserver } from '../chain/chain.ts'
import type { Name } from '../message/name.ts'
import { type Eventually, type Outcome, whenReady } from '../message/outcome.ts'
import type { Query } from '../message/query.ts'
import { targetOf } from '../message/record.ts'
import { rcode, rcodeName, rrType, typeName } from '../message/record-types.ts'
import type { Reply } from '../message/reply.ts'
import { printRecord } from '../zone/print-record.ts'
import type { Answer, Listener } from './dns-server.ts'

/** How a query was handled: each plugin that ran, and the result. */
export interface QueryExplanation extends Explanation {
  /** The kind of result. `forwarded` means that an upstream would answer the query, but none was reached. */
  readonly outcome: 'records' | 'no records' | 'failure' | 'forwarded' | 'transfer' | 'no reply'
  /** The zone of the server block that handled the query; absent if none matches the name. */
  readonly zone?: Name
  /**
   * The target of the CNAME with which the answer ends, if no records for that target follow. This happens when only an
   * upstream could resolve the target.
   */
  readonly openAlias?: string
}

/**
 * A step of the explanation that is still being filled in. `where` names the plugin, and `what` describes its result
 * for the user. `result` is the machine-readable form, such as `NXDOMAIN` or `next`.
 */
interface PendingStep extends Pick<Explanation, 'kind' | 'name'> {
  result?: string
  where: string
  what: string
  changed?: string
  readonly steps: PendingStep[]
}

/**
 * The steps that ended in SERVFAIL. Each maps to the upstreams that it could not reach, or to `undefined` if it failed
 * for another reason. This is not stored in the steps, because those are returned to the caller.
 */
type FailedSteps = Map<PendingStep, readonly string[] | undefined>

/** What has been observed of one query. `root` is the step of the server block, which contains those of its plugins. */
interface Trace {
  readonly root: PendingStep
  readonly failedSteps: FailedSteps
  /** Set if a plugin threw an exception. */
  exceptionMessage: string | undefined
}

/** A plugin that has been called and has not returned yet, with the query that it received. */
interface PluginCall {
  readonly step: PendingStep
  readonly query: Query
}

/**
 * Runs a query and reports each plugin that ran, in order, with its result. A plugin that another one called is nested
 * inside it. The result is a promise only if a plugin is asynchronous. If the query is forwarded but no upstream is
 * reached, the explanation names the upstreams that would answer.
 *
 * @example
 * const server = createDnsServer(serverPlans(corefile, options).value, plainPorts({ snapshot }))
 * const query = queryOf('tea.shop.svc.cluster.local.', rrType.A)
 * console.log(printExplanation(await explainQuery(server.listeners[0], query)))
 */
export function explainQuery(listener: Listener, query: Query): Eventually<QueryExplanation> {
  const root: PendingStep = { where: `${listener.scheme}://:${listener.port}`, what: '', steps: [] }
  const trace: Trace = { root, failedSteps: new Map(), exceptionMessage: undefined }
  return whenReady(listener.answer(query, observerOf(trace, query)), (answer) => {
    // `answer.facts.zone` is the zone of the server block that handled the query, if one did.
    const zone = listener.zones.find((candidate) => candidate === answer.facts.zone)
    const upstreams = isServerFailure(answer) ? unreachedInside(root, trace.failedSteps) : undefined
    const why = reasonOf(trace, answer)
    const openAlias = openAliasOf(query, answer)
    return {
      ...root,
      where: zone === undefined ? root.where : blockName(listener, zone),
      what: `${questionText(query)} → ${upstreams === undefined ? answerText(answer) : forwardedText(upstreams)}`,
      ...(why === undefined ? {} : { why }),
      outcome: upstreams === undefined ? outcomeOf(answer) : 'forwarded',
      ...(zone === undefined ? {} : { zone }),
      ...(openAlias === undefined ? {} : { openAlias }),
    }
  })
}

/** Returns an observer that records in `trace` each plugin that the chain enters and leaves. */
function observerOf(trace: Trace, query: Query): ChainObserver {
  const { root, failedSteps } = trace
  const stack: PluginCall[] = [{ step: root, query }]
  return {
    enter(name, pluginQuery) {
      const step: PendingStep = { where: `plugin ${name}`, what: '', steps: [], kind: 'plugin', name }
      const caller = stack.at(-1)
      if (caller !== undefined && (caller.query.name !== pluginQuery.name || caller.query.type !== pluginQuery.type)) {
        step.changed = `query ${questionText(caller.query)} → ${questionText(pluginQuery)}`
      }
      caller?.step.steps.push(step)
      stack.push({ step, query: pluginQuery })
    },
    leave(_name, outcome) {
      const step = stack.pop()?.step
      if (step === undefined) return
      step.result = resultOf(outcome)
      // A plugin that only passes on the SERVFAIL of a plugin that it called inherits that plugin's upstreams.
      if (isServerFailure(outcome)) failedSteps.set(step, unreachedBy(outcome) ?? unreachedInside(step, failedSteps))
      const upstreams = failedSteps.get(step)
      step.what = upstreams === undefined ? outcomeText(outcome) : forwardedText(upstreams)
    },
    abort(cause) {
      // The innermost running plugin threw the exception, and the plugins that called it are interrupted.
      const running = stack.splice(1).map(({ step }) => step)
      const thrower = running.pop() ?? root
      trace.exceptionMessage = cause instanceof Error ? cause.message : String(cause)
      for (const step of running) step.what = 'is interrupted'
      thrower.what = 'throws an exception'
    },
  }
}

/** Returns the reason for an answer that no plugin gave. It is printed after the word "because". */
function reasonOf({ root, exceptionMessage }: Trace, answer: Answer): string | undefined {
  if (exceptionMessage !== undefined) return `of an exception: ${exceptionMessage}`
  const hasNoBlock = root.steps.length === 0 && answer.kind === 'reply'
  return hasNoBlock ? 'no server block on this port serves this zone, class or EDNS version' : undefined
}

/** Returns the name of a server block as CoreDNS prints it at startup, such as `example.org.:53` or `tls://.:853`. */
export function blockName({ scheme, port }: Pick<Listener, 'scheme' | 'port'>, zone: Name): string {
  return `${scheme === 'dns' ? '' : `${scheme}://`}${zone}:${port}`
}

function isServerFailure(outcome: Outcome | Answer): boolean {
  if (outcome.kind === 'fail') return outcome.rcode === rcode.SERVFAIL
  return outcome.kind === 'reply' && outcome.reply.rcode === rcode.SERVFAIL
}

function unreachedBy(outcome: Outcome): readonly string[] | undefined {
  return outcome.kind === 'fail' ? outcome.unreached : undefined
}

/** Returns the upstreams that the last failed step inside a step could not reach. */
function unreachedInside({ steps }: PendingStep, failedSteps: FailedSteps): readonly string[] | undefined {
  const last = steps.findLast((step) => failedSteps.has(step))
  return last === undefined ? undefined : failedSteps.get(last)
}

function forwardedText(upstreams: readonly string[]): string {
  return `forwarded to ${upstreams.join(' or ')}, the response is not known offline`
}

function openAliasOf({ type }: Query, answer: Answer): string | undefined {
  if (answer.kind !== 'reply' || type === rrType.CNAME) return undefined
  const last = answer.reply.answer.at(-1)
  return last?.type === rrType.CNAME ? targetOf(last) : undefined
}

function outcomeOf(answer: Answer): QueryExplanation['outcome'] {
  if (answer.kind === 'stream') return 'transfer'
  if (answer.kind === 'none') return 'no reply'
  if (answer.reply.rcode !== rcode.NOERROR) return 'failure'
  return answer.reply.answer.length > 0 ? 'records' : 'no records'
}

function questionText(query: Query): string {
  return `${typeName(query.type)} ${query.name}`
}

function answerText(answer: Answer): string {
  switch (answer.kind) {
    case 'none':
      return 'no reply'
    case 'stream':
      return `${answer.replies.reduce((sum, reply) => sum + reply.answer.length, 0)} records in ${answer.replies.length} messages`
    case 'reply':
      return replyText(answer.reply)
  }
}

function resultOf(outcome: Outcome): string {
  if (outcome.kind === 'reply') return rcodeName(outcome.reply.rcode)
  return outcome.kind === 'fail' ? rcodeName(outcome.rcode) : outcome.kind
}

function outcomeText(outcome: Outcome): string {
  switch (outcome.kind) {
    case 'next':
      return 'passes the query on'
    case 'drop':
      return 'drops the query'
    case 'fail':
      return `${rcodeName(outcome.rcode)}${outcome.error === undefined ? '' : `: ${outcome.error}`}`
    case 'stream':
      return `sends ${outcome.replies.length} messages`
    case 'reply':
      return replyText(outcome.reply)
  }
}

function replyText(reply: Reply): string {
  const records = reply.answer.map((record) => printRecord(record))
  const code = rcodeName(reply.rcode)
  if (records.length > 0) return `${code}, ${records.join(' | ')}`
  return reply.rcode === rcode.NOERROR ? 'NODATA (the name exists, the type has no records)' : code
}
