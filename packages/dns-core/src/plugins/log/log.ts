// The `log` plugin: writes one line for each matching query after it has been answered (CoreDNS plugin/log).
//
// A query is logged in one of two ways. Normally, `handle` calls the later plugins and logs their result. But the
// server may also store the bytes of a response ("pre-encode" it), and resend them without running any plugin. It calls
// `loggerFor` when it stores the response, and calls the returned logger each time it resends that response.

import { anyArguments } from '../../chain/arity.ts'
import type { Context, QueryLogger } from '../../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import type { Directive } from '../../corefile/directive.ts'
import { absoluteName, foldName, hasZoneUnder, longestZone, type Name, nameBytes } from '../../message/name.ts'
import { type Outcome, replied, whenReady } from '../../message/outcome.ts'
import { type Query, questionBytes } from '../../message/query.ts'
import { opcode, rcode, rrType } from '../../message/record-types.ts'
import { emptyReply, hasAnswers, type Reply } from '../../message/reply.ts'
import { withDecodedRecords } from '../../wire/encoded-records.ts'
import { encodeReply, truncateReply } from '../../wire/writer.ts'
import { combinedFormat, commonFormat, compileLogFormat, type LogEntry, logFields } from './log-format.ts'

type LogClass = 'success' | 'denial' | 'error' | 'all'

interface LogRule {
  readonly zones: readonly Name[]
  readonly format: string
  print(entry: LogEntry): string
  readonly classes: readonly LogClass[]
}

export const log: PluginDefinition<readonly LogRule[]> = definePlugin({
  name: 'log',
  summary: 'Writes one line for each query.',
  syntax: '[NAMES...] [FORMAT]',
  args: anyArguments,
  properties: {
    class: { min: 1, max: 99, syntax: 'success|denial|error|all...', summary: 'Which replies are logged.' },
  },
  configure: (input) => input.directives.map((directive) => parseRule(input, directive)),
  create: (rules, ports) => ({
    handle(query, context) {
      const rule = ruleFor(rules, query)
      if (rule === undefined) return context.next(query)
      const startMs = ports.nowMs()
      return whenReady(context.next(query), (outcome) => {
        writeLine(rule, query, outcome, context, ports, startMs)
        return outcome
      })
    },
    // Reports whether pre-encoded responses may bypass this plugin, in which case `loggerFor` logs them. They may not
    // if the format has a label of the `metadata` plugin (`{/label}`), whose value exists only while the plugins run.
    ignores: (query) => !ruleFor(rules, query)?.format.includes('{/'),
    // `handle` always calls the later plugins, and accepts records in wire format from them.
    isWrapper: true,
    acceptsEncoded: true,
    // Reports whether one pre-encoded NXDOMAIN may answer all names below `suffix`. It may not if a rule's zone is at
    // or below `suffix`, because that rule might apply to only some of those names.
    treatsAlike: (suffix) => !rules.some(({ zones }) => hasZoneUnder(suffix, zones)),
    loggerFor(query, reply) {
      const rule = ruleFor(rules, query)
      if (rule === undefined || !logsClass(rule, classByReplyType[replyType(query, reply)])) return undefined
      const replyHeader = {
        ...reply,
        answer: emptyReply.answer,
        authority: emptyReply.authority,
        additional: emptyReply.additional,
      }
      const bytesWithoutName = untruncatedLength(query, reply) - nameBytes(query.name)
      return preEncodedLogger(rule, replyHeader, bytesWithoutName, ports)
    },
    metadata(_query, labels) {
      // The `metadata` plugin calls this before the query is answered. `writeLine` sets the real values afterwards.
      for (const label of ['log/type', 'log/class']) labels.set(label, () => '')
    },
  }),
})

/**
 * Parses one directive. COMPAT: a single argument is always a name. Of several, the last is the format if it contains a
 * brace.
 */
function parseRule(input: ConfigureInput, directive: Directive): LogRule {
  const texts = directive.args.map(({ text }) => text)
  const last = texts[texts.length - 1] ?? ''
  const hasFormat = texts.length > 1 && last.includes('{')
  const names = hasFormat ? texts.slice(0, -1) : texts
  const classes = (directive.block ?? [])
    .flatMap(({ args }) => args)
    .flatMap(({ text }): LogClass[] => {
      if (text === 'success' || text === 'denial' || text === 'error' || text === 'all') return [text]
      input.failPlain(`invalid Class: ${text}`)
      return []
    })
  const format = hasFormat
    ? last.replaceAll('{common}', commonFormat).replaceAll('{combined}', combinedFormat)
    : commonFormat
  return {
    zones: names.length === 0 ? ['.'] : names.map((name) => foldName(absoluteName(name))),
    format,
    print: compileLogFormat(format),
    classes: classes.length === 0 ? ['all'] : classes,
  }
}

function ruleFor(rules: readonly LogRule[], query: Query): LogRule | undefined {
  const name = foldName(query.name)
  return rules.find(({ zones }) => longestZone(zones, name) !== undefined)
}

function logsClass(rule: LogRule, logClass: LogClass): boolean {
  return rule.classes.includes('all') || rule.classes.includes(logClass)
}

const noLabels: Context['metadata'] = new Map()

/**
 * Returns the logger of a pre-encoded response. It retains only the reply's header, and its size without the query
 * name, which varies because one NXDOMAIN may answer many names.
 */
function preEncodedLogger(rule: LogRule, reply: Reply, bytesWithoutName: number, ports: Ports): QueryLogger {
  return (query) => {
    const queryBytes = query.edns === undefined ? query.sizeBytes : loggedQueryBytes(query, query, replied(reply))
    const replyBytes = bytesWithoutName + nameBytes(query.name)
    emit(rule, { query, queryBytes, reply, replyBytes, durationMs: 0, metadata: noLabels }, ports)
  }
}

/** Outputs a log line. If the host program supplies `ports.logQuery`, it also gets the fields, for a JSON log. */
function emit(rule: LogRule, entry: LogEntry, ports: Ports): void {
  if (ports.logQuery === undefined) ports.log('info', rule.print(entry))
  else ports.logQuery(rule.print(entry), logFields(entry))
}

/** Classifies the later plugins' outcome, and logs the query if the rule selects that class. */
function writeLine(
  rule: LogRule,
  query: Query,
  outcome: Outcome,
  context: Context,
  ports: Ports,
  startMs: number,
): void {
  const type = replyType(query, repliesOf(outcome).at(-1))
  const logClass = classByReplyType[type]
  // The labels exist only if the `metadata` plugin has collected them for this query.
  if (context.metadata.has('log/type')) {
    context.metadata.set('log/type', () => type)
    context.metadata.set('log/class', () => logClass)
  }
  if (!logsClass(rule, logClass)) return
  const replies = repliesOf(outcome).map(withDecodedRecords)
  const last = replies.at(-1)
  // The `rewrite` plugin records here the query that it passed on, if it changed it.
  const rewrittenQuery = context.answeredBy.rewritten ?? query
  const entry = {
    // COMPAT: log the rewritten query, but with its original name.
    query: rewrittenQuery === query ? query : { ...rewrittenQuery, name: query.name },
    queryBytes: loggedQueryBytes(query, rewrittenQuery, outcome),
    // Truncation happens after this plugin, so the log shows the TC flag but the untruncated size.
    reply: last && { ...last, truncated: truncateReply(query, last).truncated },
    replyBytes: replies.reduce((sum, reply) => sum + untruncatedLength(query, reply), 0),
    durationMs: ports.nowMs() - startMs,
    metadata: context.metadata,
  }
  emit(rule, entry, ports)
}

function repliesOf(outcome: Outcome): readonly Reply[] {
  switch (outcome.kind) {
    case 'stream':
      return outcome.replies
    case 'reply':
      return [outcome.reply]
    case 'fail':
      return [{ ...emptyReply, rcode: outcome.rcode }]
    case 'drop':
    case 'next':
      return []
  }
}

/**
 * Returns the query size that CoreDNS would log. COMPAT: if the reply has no OPT record, CoreDNS attaches the query's
 * OPT record to it, and removes from that shared record the options that it does not echo (request.SizeAndDo). The
 * query is measured afterwards, so those options do not count.
 */
function loggedQueryBytes(query: Query, rewrittenQuery: Query, outcome: Outcome): number {
  // The bytes of the query apart from its header, question and OPT record.
  const otherRecordBytes = query.sizeBytes - questionBytes(query)
  const { edns } = rewrittenQuery
  if (edns === undefined || outcome.kind === 'fail' || outcome.kind === 'drop')
    return otherRecordBytes + questionBytes(rewrittenQuery)
  const reply = outcome.kind === 'reply' ? outcome.reply : undefined
  const replyHasOpt = reply?.ednsOptions !== undefined
  const echoedOptions = reply?.repeatedOptions ?? []
  const options = replyHasOpt ? edns.options : echoedOptions
  return otherRecordBytes + questionBytes({ name: rewrittenQuery.name, edns: { ...edns, options } })
}

/** Returns the size of a reply without compression, truncation or the OPT record that the server adds. */
function untruncatedLength(query: Query, reply: Reply): number {
  const { edns: _edns, ...queryWithoutEdns } = query
  const { repeatedOptions: _options, ...replyWithoutEcho } = reply
  return encodeReply({ ...queryWithoutEdns, transport: 'tcp' }, replyWithoutEcho).length
}

const classByReplyType = {
  NOERROR: 'success',
  DELEGATION: 'success',
  NXDOMAIN: 'denial',
  NODATA: 'denial',
  SERVERERROR: 'error',
  META: 'error',
  OTHERERROR: 'error',
} as const

/** Classifies a reply, with the type names of CoreDNS (plugin/pkg/response). */
function replyType(query: Query, reply: Reply | undefined): keyof typeof classByReplyType {
  if (reply === undefined) return 'OTHERERROR'
  if (query.opcode === opcode.NOTIFY || query.type === rrType.AXFR || query.type === rrType.IXFR) return 'META'
  const hasAnswer = hasAnswers(reply)
  // A wire-format reply without answers always consists of one SOA record.
  const authorityHas = (type: number): boolean =>
    reply.encoded === undefined ? reply.authority.some((record) => record.type === type) : type === rrType.SOA
  switch (reply.rcode) {
    case rcode.NOERROR:
      if (hasAnswer) return 'NOERROR'
      if (authorityHas(rrType.SOA)) return 'NODATA'
      return authorityHas(rrType.NS) ? 'DELEGATION' : 'NOERROR'
    case rcode.NXDOMAIN:
      return hasAnswer ? 'OTHERERROR' : 'NXDOMAIN'
    case rcode.SERVFAIL:
    case rcode.NOTIMP:
      return 'SERVERERROR'
    default:
      return 'OTHERERROR'
  }
}
