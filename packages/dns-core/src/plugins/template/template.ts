// The `template` plugin: answers queries whose name matches a regular expression, with records rendered from Go
// templates. Each directive is one rule, and the rules are tried in order. For example:
//
//   template IN A example.org {
//     match ^host-(?P<n>[0-9]+)[.]example[.]org[.]$
//     answer "{{ .Name }} 60 IN A 192.0.2.{{ .Group.n }}"
//     fallthrough
//   }
//
// A rule's `var` lines compute variables for the templates, and its `expr` lines are conditions that the query must
// meet. COMPAT marks behaviour that exists only to match CoreDNS.

import type { Context } from '../../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import type { Directive } from '../../corefile/directive.ts'
import type { TemplateObject } from '../../go/template/go-template-values.ts'
import { foldName, isAnyZoneAtOrBelow, longestMatchingZone, type Name } from '../../message/name.ts'
import { type Eventually, failOutcome, next, type Outcome, replyOutcome, whenResolved } from '../../message/outcome.ts'
import { type Query, withQuestion } from '../../message/query.ts'
import { type DnsRecord, targetOf } from '../../message/record.ts'
import { rcode, rrClass, rrType } from '../../message/record-types.ts'
import { emptyReply, extendedErrorFields, type Reply } from '../../message/reply.ts'
import { parseRecord } from '../../zone/parse-record.ts'
import { fallsThrough } from '../shared/zone-arguments.ts'
import { configureRule, type Pattern, type TemplateRule } from './template-config.ts'
import { buildTemplateData, type Match } from './template-data.ts'
import { evaluateTemplateExpressions } from './template-expressions.ts'

const unlimited = Number.POSITIVE_INFINITY

export const template: PluginDefinition<readonly TemplateRule[]> = definePlugin({
  name: 'template',
  summary: 'Builds responses from Go templates.',
  syntax: 'CLASS TYPE [ZONES...]',
  args: { min: 1, max: unlimited },
  properties: {
    var: {
      min: 2,
      max: unlimited,
      syntax: 'NAME EXPRESSION',
      summary: 'A value for later expressions and, as `.Var.NAME`, for templates.',
    },
    expr: { min: 1, max: unlimited, syntax: 'EXPRESSION', summary: 'Must be true, else the name does not match.' },
    match: {
      min: 1,
      max: unlimited,
      syntax: 'REGEX...',
      summary: 'Regular expressions for the query name; by default all names match.',
    },
    answer: { min: 1, max: unlimited, syntax: 'TEMPLATE...', summary: 'Records of the answer section.' },
    additional: { min: 1, max: unlimited, syntax: 'TEMPLATE...', summary: 'Records of the additional section.' },
    authority: { min: 1, max: unlimited, syntax: 'TEMPLATE...', summary: 'Records of the authority section.' },
    rcode: { min: 1, max: 1, syntax: 'CODE', summary: 'Response code, default NOERROR.' },
    ederror: { min: 1, max: 2, syntax: 'CODE [TEXT]', summary: 'Extended DNS error.' },
    fallthrough: {
      min: 0,
      max: unlimited,
      syntax: '[ZONES...]',
      summary: 'Passes names that do not match to the next plugin.',
    },
    upstream: { min: 0, max: unlimited, syntax: '', summary: 'Accepted and ignored.' },
  },
  // `validateProperty` validates the properties, so that the error messages are those of CoreDNS.
  checksItself: true,
  configure: (input) =>
    input.directives.map((directive) => {
      for (const line of directive.block ?? []) validateProperty(input, line)
      return configureRule(input, directive)
    }),
  create: (rules, ports) => ({
    handle: (query, context) => answerFromRules(rules, query, context, ports),
    // The server may answer a repeated query from a stored response, without running the plugins. These two members
    // tell it when that is safe. `ignores` is true for a query that every rule passes to the next plugin.
    ignores: (query) => rules.every((rule) => skipsQuery(rule, query)),
    // True if no rule applies to any name at or below `suffix`, so that one stored NXDOMAIN may answer them all.
    treatsAlike: (suffix) =>
      rules.every(
        ({ zones }) => longestMatchingZone(zones, suffix) === undefined && !isAnyZoneAtOrBelow(suffix, zones),
      ),
  }),
})

/** Validates a property. COMPAT: an unknown one is reported as a wrong argument count. */
function validateProperty(input: ConfigureInput, { name, args, end }: Directive): void {
  const spec = Object.hasOwn(template.properties ?? {}, name.text) ? template.properties?.[name.text] : undefined
  if (spec !== undefined && args.length >= spec.min && args.length <= spec.max) return
  // Report the unknown name, the first surplus argument, or the end of a line that has too few.
  const at = spec === undefined ? name : (args[spec.max] ?? end)
  input.fail(`Wrong argument count or unexpected line ending after '${at.text}'`, at)
}

function answerFromRules(
  rules: readonly TemplateRule[],
  query: Query,
  context: Context,
  ports: Ports,
): Eventually<Outcome> {
  const name = foldName(query.name)
  for (const rule of rules) {
    const zone = longestMatchingZone(rule.zones, name)
    if (zone === undefined || !matchesClassAndType(rule, query)) continue
    const match = firstMatch(rule.patterns, name)
    if (match === undefined) {
      // In a rule's zone, a name that does not match gets SERVFAIL unless it falls through.
      if (!fallsThrough(rule.fallthrough, name)) return failOutcome(rcode.SERVFAIL)
      continue
    }
    const data = buildTemplateData(rule, query, zone, match, context)
    const variables = evaluateTemplateExpressions(rule.expressions, query, context.metadata, data)
    // `'failed'` means that an expression threw, and `'unmet'` that a condition is false.
    if (variables === 'failed') return failOutcome(rcode.SERVFAIL)
    if (variables === 'unmet') {
      if (!fallsThrough(rule.fallthrough, name)) return failOutcome(rcode.SERVFAIL)
      continue
    }
    const { server, view } = context.server
    const labels = [server, zone, view, String(data['Class']), String(data['Type'])]
    ports.metrics.add('coredns_template_matches_total', labels)
    if (rule.rcode === rcode.SERVFAIL) return failOutcome(rcode.SERVFAIL)
    const countFailure: CountFailure = (metric, section, text) => ports.metrics.add(metric, [...labels, section, text])
    return renderReply(rule, { ...data, Var: variables }, query, context, countFailure)
  }
  return next
}

function matchesClassAndType(rule: TemplateRule, query: Query): boolean {
  const matchesClass = rule.class === rrClass.ANY || query.class === rrClass.ANY || rule.class === query.class
  const matchesType = rule.type === rrType.ANY || query.type === rrType.ANY || rule.type === query.type
  return matchesClass && matchesType
}

/** Reports whether a rule passes a query on based on its name, type and class alone, and so for every client. */
function skipsQuery(rule: TemplateRule, query: Query): boolean {
  const name = foldName(query.name)
  if (longestMatchingZone(rule.zones, name) === undefined || !matchesClassAndType(rule, query)) return true
  return fallsThrough(rule.fallthrough, name) && firstMatch(rule.patterns, name) === undefined
}

function firstMatch(patterns: readonly Pattern[], name: Name): Match | undefined {
  for (const pattern of patterns) {
    const groups = pattern.compiled.exec(name)
    if (groups) return { pattern, groups }
  }
  return undefined
}

type TemplateFailure = 'coredns_template_template_failures_total' | 'coredns_template_rr_failures_total'
type CountFailure = (metric: TemplateFailure, section: string, text: string) => void

function renderReply(
  rule: TemplateRule,
  data: TemplateObject,
  query: Query,
  context: Context,
  countFailure: CountFailure,
): Eventually<Outcome> {
  // All sections are rendered before any error is returned, so that each failure is counted.
  const answer = renderSection(rule, 'answer', data, countFailure)
  const additional = renderSection(rule, 'additional', data, countFailure)
  const authority = renderSection(rule, 'authority', data, countFailure)
  if ('error' in answer) return failOutcome(rcode.SERVFAIL, answer.error)
  if ('error' in additional) return failOutcome(rcode.SERVFAIL, additional.error)
  if ('error' in authority) return failOutcome(rcode.SERVFAIL, authority.error)
  const reply: Reply = {
    ...emptyReply,
    rcode: rule.rcode,
    authoritative: true,
    answer: [],
    additional: additional.records,
    authority: authority.records,
    ...(rule.extendedError && extendedErrorFields(rule.extendedError.code, rule.extendedError.text)),
  }
  return whenResolved(resolveCnames(answer.records, query, context), (completed) =>
    replyOutcome({ ...reply, ...completed }),
  )
}

type RenderedSection = { readonly records: readonly DnsRecord[] } | { readonly error: string }

function renderSection(
  rule: TemplateRule,
  section: 'answer' | 'additional' | 'authority',
  data: TemplateObject,
  countFailure: CountFailure,
): RenderedSection {
  const records: DnsRecord[] = []
  for (const { render, text } of rule[section]) {
    try {
      const parsed = parseRecord(render(data))
      if ('error' in parsed) {
        countFailure('coredns_template_rr_failures_total', section, text)
        return { error: `dns: ${parsed.error} at line: ${parsed.place}` }
      }
      records.push(parsed.record)
    } catch (cause) {
      countFailure('coredns_template_template_failures_total', section, text)
      return { error: cause instanceof Error ? cause.message : String(cause) }
    }
  }
  return { records }
}

type AnswerSection = Pick<Reply, 'answer' | 'truncated'>

/** For an A or AAAA query, resolves each CNAME in the answer in turn, and inserts the target's records after it. */
function resolveCnames(answer: readonly DnsRecord[], query: Query, context: Context): Eventually<AnswerSection> {
  const isAddress = query.type === rrType.A || query.type === rrType.AAAA
  // `Eventually` is a value or a promise. `whenResolved` chains like `then`, but stays synchronous for a value.
  let pending: Eventually<AnswerSection> = { answer: [], truncated: false }
  for (const record of answer) {
    pending = whenResolved(pending, (sectionSoFar: AnswerSection): Eventually<AnswerSection> => {
      const target = record.type === rrType.CNAME && isAddress ? targetOf(record) : undefined
      if (target === undefined) return { ...sectionSoFar, answer: [...sectionSoFar.answer, record] }
      return whenResolved(context.lookup(withQuestion(query, target)), (reply) => ({
        answer: [...sectionSoFar.answer, record, ...(reply?.answer ?? [])],
        truncated: reply === undefined ? sectionSoFar.truncated : reply.truncated,
      }))
    })
  }
  return pending
}
