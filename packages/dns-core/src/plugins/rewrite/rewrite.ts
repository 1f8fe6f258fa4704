// The `rewrite` plugin: rewrites a query before later plugins see it, and edits their reply, for example to restore the
// original name. rewrite-config.ts parses the rules. A rule that matches returns the changed query, and the edits for
// the reply (`replyRules`). The mode of a rule, `stop` or `continue`, says whether later rules still run.
//
// An `edns0` rule changes the query's EDNS options. The options that an `edns0 local` rule names are then *echoed*,
// which means copied into the reply. If the rule has the `revert` flag, its change is undone before they are copied.

import { anyArguments } from '../../chain/arity.ts'
import type { Context } from '../../chain/plugin.ts'
import { definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import { foldName, isValidName } from '../../message/name.ts'
import { type Eventually, failed, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import { type EdnsOption, followingAlias, hasTooManyAliases, type Query, questionBytes } from '../../message/query.ts'
import { nameRecord, targetOf } from '../../message/record.ts'
import { rcode, rrType } from '../../message/record-types.ts'
import { failureReply, type Reply } from '../../message/reply.ts'
import { rewriteRule } from './rewrite-config.ts'
import { type ReplyRule, type RevertedOption, type RewriteRule, revertReply } from './rewrite-rules.ts'

interface RewriteConfig {
  readonly rules: readonly RewriteRule[]
}

export const rewrite: PluginDefinition<RewriteConfig> = definePlugin({
  name: 'rewrite',
  summary: 'Rewrites queries and their responses.',
  syntax: '[continue|stop] FIELD [TYPE] FROM TO [OPTIONS]',
  args: anyArguments,
  properties: undefined,
  configure: (input) => ({ rules: input.directives.map((directive) => rewriteRule(input, directive)) }),
  create: ({ rules }) => ({
    handle: (query, context) => handleQuery(rules, query, context),
    // `ignores` lets the server resend a stored response to this query without calling the plugin. That is safe if no
    // rule can match the query for any client.
    ignores: (query) => rules.every((rule) => !rule.dependsOnClient && rule.apply(query, new Map()) === undefined),
    // `treatsAlike` lets one stored NXDOMAIN answer all names below `suffix`. That is safe if no rule can match any of
    // those names.
    treatsAlike: (suffix) => !rules.some((rule) => mayMatchBelow(rule, suffix)),
  }),
})

/** Reports whether a rule might match a name that ends in `suffix`. Without a `nameEnding`, it may match any. */
function mayMatchBelow({ nameEnding }: RewriteRule, suffix: string): boolean {
  if (nameEnding === undefined) return true
  return suffix.endsWith(nameEnding) || nameEnding.endsWith(suffix)
}

function handleQuery(rules: readonly RewriteRule[], query: Query, context: Context): Eventually<Outcome> {
  const replyRules: ReplyRule[] = []
  // Latest first, which is the order in which they are undone.
  const optionsToRevert: RevertedOption[] = []
  let rewrittenQuery = query
  let hasStopped = false
  for (const rule of rules) {
    const effect = rule.apply(rewrittenQuery, context.metadata)
    if (effect === undefined) continue
    if (!isValidName(effect.query.name)) {
      return failed(rcode.SERVFAIL, `invalid name after rewrite: ${effect.query.name}`)
    }
    rewrittenQuery = effect.query
    replyRules.push(...effect.replyRules)
    if (effect.revertedOption !== undefined) optionsToRevert.unshift(effect.revertedOption)
    // An `edns0 … replace` rule that found no option to replace (`isNonMatch`) does not stop the later rules.
    hasStopped = rule.mode === 'stop' && !effect.isNonMatch
    if (hasStopped) break
  }
  if (rewrittenQuery !== query) {
    rewrittenQuery = {
      ...rewrittenQuery,
      sizeBytes: query.sizeBytes + questionBytes(rewrittenQuery) - questionBytes(query),
    }
    // `answeredBy` passes information back to earlier plugins, such as `log`.
    context.answeredBy.rewritten = rewrittenQuery
  }
  const echoedOptions = optionsToEcho(rules, query, rewrittenQuery, optionsToRevert)
  // COMPAT: a matching `stop` rule counts as an edit, so a failure becomes a reply below even if nothing is changed.
  const editsReply = replyRules.length > 0 || optionsToRevert.length > 0 || hasStopped
  if (!editsReply && echoedOptions === undefined) return context.next(rewrittenQuery)
  // `whenReady` waits for the later plugins if they return a promise. Their outcome is a `reply`, a `stream` of replies
  // (a zone transfer), `fail` (only an rcode), `drop` (send nothing), or `next` (no plugin answered).
  return whenReady(context.next(rewrittenQuery), (outcome) => {
    if (outcome.kind === 'drop' || outcome.kind === 'next') return outcome
    if (outcome.kind === 'stream') {
      return { kind: 'stream', replies: outcome.replies.map((reply) => revertReply(reply, replyRules)) }
    }
    if (outcome.kind === 'fail' && !editsReply) {
      return echoedOptions === undefined ? outcome : { ...outcome, repeatedOptions: echoedOptions }
    }
    // Convert a failure to a reply, so that `rcode` rules apply to it.
    const reply =
      outcome.kind === 'reply' ? outcome.reply : failureToReply(outcome, rewrittenQuery, echoedOptions, context)
    return whenReady(rewriteCnameTarget(reply, replyRules, rewrittenQuery, context), (resolvedReply) =>
      replied(withEchoedOptions(revertReply(resolvedReply, replyRules), echoedOptions, query, rewrittenQuery)),
    )
  })
}

/**
 * Returns the EDNS options that the reply echoes, or `undefined` if no rule changed the query's OPT record. COMPAT:
 * CoreDNS copies the rewritten query's OPT record into a reply that has none, keeping only the options that a rule
 * names (request.SizeAndDo).
 */
function optionsToEcho(
  rules: readonly RewriteRule[],
  query: Query,
  rewrittenQuery: Query,
  optionsToRevert: readonly RevertedOption[],
): readonly EdnsOption[] | undefined {
  const { edns } = rewrittenQuery
  if (edns === undefined || edns === query.edns) return undefined
  const options = [...edns.options]
  for (const { code, original } of optionsToRevert) {
    const at = options.findIndex((option) => option.code === code)
    if (at < 0) continue
    if (original === undefined) options.splice(at, 1)
    else options[at] = original
  }
  return options.filter(({ code }) => rules.some((rule) => rule.echoedOptionCode === code))
}

/**
 * Converts a failure to a reply, and records its error in `context.answeredBy` for earlier plugins. COMPAT: the reply
 * gets the query's OPT record now, instead of when it is sent, and the recorded query keeps only the echoed options.
 */
function failureToReply(
  outcome: Outcome & { readonly kind: 'fail' },
  rewrittenQuery: Query,
  echoedOptions: readonly EdnsOption[] | undefined,
  context: Context,
): Reply {
  const reply = failureReply(outcome)
  if (outcome.error !== undefined) context.answeredBy.error = outcome.error
  const { edns } = rewrittenQuery
  if (edns === undefined) return reply
  const options = echoedOptions ?? []
  context.answeredBy.rewritten = { ...rewrittenQuery, edns: { ...edns, options } }
  // These three fields make up the reply's own OPT record: its options, DO bit and UDP size.
  return { ...reply, ednsOptions: options, saysDnssecOk: edns.dnssecOk, ednsSize: edns.udpSize }
}

/**
 * Applies the first matching `cname` rule: replaces the CNAME's target, resolves it, and substitutes its records for
 * those of the old target.
 */
function rewriteCnameTarget(
  reply: Reply,
  rules: readonly ReplyRule[],
  query: Query,
  context: Context,
): Eventually<Reply> {
  for (const rule of rules) {
    if (rule.kind !== 'cname') continue
    for (const [index, record] of reply.answer.entries()) {
      if (record.type !== rrType.CNAME) continue
      const oldTarget = targetOf(record) ?? ''
      const target = rule.rewrite(oldTarget)
      if (target === undefined || target === foldName(oldTarget)) continue
      if (hasTooManyAliases(query)) return reply
      return whenReady(context.lookup(followingAlias(query, target)), (targetReply) => {
        if (targetReply === undefined) return reply
        const earlierCnames = reply.answer.slice(0, index).filter((r) => r.type === rrType.CNAME)
        const alias = nameRecord(record.name, rrType.CNAME, record.ttlSeconds, target)
        return { ...reply, answer: [...earlierCnames, alias, ...targetReply.answer], truncated: targetReply.truncated }
      })
    }
  }
  return reply
}

/**
 * Sets the EDNS options that the reply echoes (`repeatedOptions`). COMPAT: if a rule added an OPT record to a query
 * without EDNS, the client is treated as accepting that record's UDP size.
 */
function withEchoedOptions(
  reply: Reply,
  options: readonly EdnsOption[] | undefined,
  query: Query,
  rewrittenQuery: Query,
): Reply {
  if (options === undefined) return reply
  const addedEdns = query.edns === undefined ? rewrittenQuery.edns : undefined
  const size = addedEdns === undefined ? {} : { udpSize: addedEdns.udpSize }
  return { ...reply, repeatedOptions: options, ...size }
}
