// Defines the parsed rules of the `rewrite` plugin. A rule changes a query, and may also ask for edits to the reply,
// for example to restore the name that the client asked for. `revertReply` applies those edits.

import type { MetadataLabels } from '../../chain/plugin.ts'
import type { Name } from '../../message/name.ts'
import type { EdnsOption, Query } from '../../message/query.ts'
import type { DnsRecord } from '../../message/record.ts'
import type { Reply } from '../../message/reply.ts'

/**
 * An edit of a reply. The first three kinds apply to every record in every section.
 * - `owner` rewrites the record's name.
 * - `value` rewrites the name in the record's data, such as an SRV target or the primary server of an SOA record.
 * - `ttl` clamps the record's TTL.
 * - `rcode` replaces one response code with another.
 * - `cname` replaces the target of a CNAME in the answer. Its function returns `undefined` to keep the target.
 */
export type ReplyRule =
  | { readonly kind: 'owner'; readonly rewrite: (name: Name) => Name }
  | { readonly kind: 'value'; readonly rewrite: (name: Name) => Name }
  | { readonly kind: 'ttl'; readonly min: number; readonly max: number }
  | { readonly kind: 'rcode'; readonly from: number; readonly to: number }
  | { readonly kind: 'cname'; readonly rewrite: (target: Name) => Name | undefined }

/** An EDNS option that a rule put into the query. The rule has the `revert` flag, so the reply must not echo it. */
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
   * Set if `query` must be used although the rule did not match. Later rules then run even if its `mode` is `stop`.
   * This happens when an `edns0 … replace` rule finds no option to replace, but may still have added an OPT record.
   */
  readonly isNonMatch?: boolean
  readonly revertedOption?: RevertedOption
}

/** Thrown while parsing an invalid rule. The parser catches it and reports its message. */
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
 * Applies the edits to a reply, last rule first, so that successive rewrites of a query are undone in turn (CoreDNS
 * plugin/rewrite/reverter.go). It skips `cname` edits. The caller applies those, because the new target must be
 * resolved.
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
 * Returns the DO bit after a rule. COMPAT: the bit is stored in the OPT record's TTL field, which CoreDNS's TTL rules
 * clamp like any other TTL. For example, a maximum TTL of 30 lowers the field from 0x8000 to 30, which clears the bit.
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
      return rewriteNameInData(record, rule.rewrite)
    case 'ttl':
      return { ...record, ttlSeconds: Math.min(rule.max, Math.max(rule.min, record.ttlSeconds)) }
    case 'rcode':
    case 'cname':
      return record
  }
}

function rewriteNameInData(record: DnsRecord, rewrite: (name: Name) => Name): DnsRecord {
  const { data } = record
  if (data.kind === 'soa') return { ...record, data: { ...data, mname: rewrite(data.mname) } }
  if (!('target' in data)) return record
  return { ...record, data: { ...data, target: rewrite(data.target) } }
}
