// The types of parsed `rewrite` rules, and `revertReply`, with which rewrite.ts applies their edits to a reply.

import type { MetadataLabels } from '../../chain/plugin.ts'
import type { Name } from '../../message/name.ts'
import type { EdnsOption, Query } from '../../message/query.ts'
import type { DnsRecord } from '../../message/record.ts'
import type { Reply } from '../../message/reply.ts'

/**
 * An edit of a reply. `owner` rewrites a record's name, and `value` the name in its data, such as an SRV target. These
 * two and `ttl` apply to every record in every section.
 */
export type ReplyRule =
  | { readonly kind: 'owner'; readonly rewrite: (name: Name) => Name }
  | { readonly kind: 'value'; readonly rewrite: (name: Name) => Name }
  | { readonly kind: 'ttl'; readonly min: number; readonly max: number }
  | { readonly kind: 'rcode'; readonly from: number; readonly to: number }
  | { readonly kind: 'cname'; readonly rewrite: (target: Name) => Name | undefined }

/** An EDNS option that a rule with `revert` set in the query, and that the reply must not echo. */
export interface RevertedOption {
  readonly code: number
  /** The client's option that the rule replaced, or `undefined` if the rule added the option. */
  readonly original: EdnsOption | undefined
}

/** The result of applying a rule: the modified query, and the edits to make to its reply. */
export interface RuleEffect {
  readonly query: Query
  readonly replyRules: readonly ReplyRule[]
  /**
   * Set if the rule does not count as a match, so that later rules run even in `stop` mode. This happens when an
   * `edns0` rule with `replace` finds no option to replace. The rule still adds an OPT record to a query without one.
   */
  readonly isNonMatch?: boolean
  readonly revertedOption?: RevertedOption
}

/** Thrown while parsing an invalid rule. `rewriteRule` catches it and reports its message. */
export class RuleError extends Error {}

/** A parsed `rewrite` directive. */
export interface RewriteRule {
  /** Whether later rules still run after this one has matched. */
  readonly mode: 'stop' | 'continue'
  /**
   * The option code of an `edns0 local` rule. If the rewritten query has an EDNS option with this code, the option is
   * copied into the reply.
   */
  readonly echoedOptionCode?: number
  /** Whether the rule's effect depends on more than the query's name, type and class. */
  readonly dependsOnClient?: boolean
  /** A suffix of every name that the rule can match, if one is known. */
  readonly nameEnding?: string
  /** Applies the rule. Returns `undefined` if it does not match. */
  apply(query: Query, metadata: MetadataLabels): RuleEffect | undefined
}

/**
 * Applies reply rules in reverse order (CoreDNS plugin/rewrite/reverter.go). CNAME rules are skipped, because
 * rewrite.ts handles them.
 */
export function revertReply(reply: Reply, rules: readonly ReplyRule[]): Reply {
  const reversed = [...rules].reverse()
  const edit = (record: DnsRecord): DnsRecord => reversed.reduce(applyToRecord, record)
  const code = reversed.reduce(
    (value, rule) => (rule.kind === 'rcode' && rule.from === value ? rule.to : value),
    reply.rcode,
  )
  // `saysDnssecOk` is the DO ("DNSSEC OK") bit of the reply's own OPT record. If unset, the query decides that bit.
  const saysDnssecOk = reversed.reduce(clampDnssecOk, reply.saysDnssecOk)
  return {
    ...reply,
    ...(saysDnssecOk === undefined ? {} : { saysDnssecOk }),
    rcode: code,
    authority: reply.authority.map(edit),
    answer: reply.answer.map(edit),
    additional: reply.additional.map(edit),
  }
}

/**
 * COMPAT: the DO bit is part of the OPT record's TTL field, so CoreDNS's TTL rules clamp it too. For example, a
 * maximum TTL of 30 clears it.
 */
function clampDnssecOk(dnssecOk: boolean | undefined, rule: ReplyRule): boolean | undefined {
  if (rule.kind !== 'ttl' || dnssecOk === undefined) return dnssecOk
  const doBit = 0x8000
  const ttlField = dnssecOk ? doBit : 0
  const clamped = Math.min(rule.max, Math.max(rule.min, ttlField))
  return (clamped & doBit) !== 0
}

function applyToRecord(record: DnsRecord, rule: ReplyRule): DnsRecord {
  switch (rule.kind) {
    case 'owner':
      return { ...record, name: rule.rewrite(record.name) }
    case 'value':
      return withValue(record, rule.rewrite)
    case 'ttl':
      return { ...record, ttlSeconds: Math.min(rule.max, Math.max(rule.min, record.ttlSeconds)) }
    case 'rcode':
    case 'cname':
      return record
  }
}

function withValue(record: DnsRecord, rewrite: (name: Name) => Name): DnsRecord {
  const { data } = record
  if (data.kind === 'soa') return { ...record, data: { ...data, mname: rewrite(data.mname) } }
  if (!('target' in data)) return record
  return { ...record, data: { ...data, target: rewrite(data.target) } }
}
