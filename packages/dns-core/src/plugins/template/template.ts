// The `template` plugin: answers queries whose name matches a regular expression, with records rendered from Go
// templates. The rules are tried in order. A rule's `var` and `expr` lines (template-expressions.ts) compute variables
// for the templates, and conditions that the query must meet. COMPAT marks behaviour that exists only to match CoreDNS.

import { anyArguments, oneArgument, oneOrMoreArguments, unlimited } from '../../chain/arity.ts'
import type { Context } from '../../chain/plugin.ts'
import { type ConfigureInput, definePlugin, type PluginDefinition } from '../../chain/plugin-definition.ts'
import type { Ports } from '../../chain/ports.ts'
import type { Directive, DirectiveToken } from '../../corefile/directive.ts'
import { compileGoRegexp, type GoRegexp, mustCompile } from '../../go/regexp/go-regexp.ts'
import { compileTemplate, type Template } from '../../go/template/go-template.ts'
import type { TemplateObject } from '../../go/template/go-template-values.ts'
import { foldName, hasZoneUnder, longestZone, type Name } from '../../message/name.ts'
import { type Eventually, failed, next, type Outcome, replied, whenReady } from '../../message/outcome.ts'
import { type Query, withQuestion } from '../../message/query.ts'
import { type DnsRecord, targetOf } from '../../message/record.ts'
import { className, rcode, rrClass, rrType, typeName } from '../../message/record-types.ts'
import { emptyReply, extendedError, type Reply } from '../../message/reply.ts'
import { parseRecord } from '../../zone/parse-record.ts'
import { parseClassMnemonic, parseRcodeMnemonic, parseTypeMnemonic } from '../shared/mnemonics.ts'
import { fallsThrough, fallthroughZones, parseIntegerOrError, zonesOrBlock } from '../shared/zone-arguments.ts'
import { conditionsOf, type TemplateConditions, variablesOf } from './template-expressions.ts'

/** The compiled template of one `answer`, `additional` or `authority` record, and its source text. */
interface SectionTemplate {
  readonly text: string
  readonly render: Template
}

/** A compiled `match` pattern and its source text. */
interface Pattern {
  readonly text: string
  readonly compiled: GoRegexp
}

/** One template directive. */
interface TemplateRule {
  readonly class: number
  readonly type: number
  readonly zones: readonly Name[]
  readonly patterns: readonly Pattern[]
  readonly answer: readonly SectionTemplate[]
  readonly additional: readonly SectionTemplate[]
  readonly authority: readonly SectionTemplate[]
  readonly rcode: number
  readonly extendedError?: { readonly code: number; readonly text: string }
  readonly fallthrough: readonly Name[]
  readonly conditions: TemplateConditions
}

export const template: PluginDefinition<readonly TemplateRule[]> = definePlugin({
  name: 'template',
  summary: 'Builds responses from Go templates.',
  syntax: 'CLASS TYPE [ZONES...]',
  args: oneOrMoreArguments,
  properties: {
    var: {
      min: 2,
      max: unlimited,
      syntax: 'NAME EXPRESSION',
      summary: 'A value for later expressions and, as `.Var.NAME`, for templates.',
    },
    expr: { ...oneOrMoreArguments, syntax: 'EXPRESSION', summary: 'Must be true, else the name does not match.' },
    match: {
      ...oneOrMoreArguments,
      syntax: 'REGEX...',
      summary: 'Regular expressions for the query name; by default all names match.',
    },
    answer: { ...oneOrMoreArguments, syntax: 'TEMPLATE...', summary: 'Records of the answer section.' },
    additional: { ...oneOrMoreArguments, syntax: 'TEMPLATE...', summary: 'Records of the additional section.' },
    authority: { ...oneOrMoreArguments, syntax: 'TEMPLATE...', summary: 'Records of the authority section.' },
    rcode: { ...oneArgument, syntax: 'CODE', summary: 'Response code, default NOERROR.' },
    ederror: { min: 1, max: 2, syntax: 'CODE [TEXT]', summary: 'Extended DNS error.' },
    fallthrough: {
      ...anyArguments,
      syntax: '[ZONES...]',
      summary: 'Passes names that do not match to the next plugin.',
    },
    upstream: { ...anyArguments, syntax: '', summary: 'Accepted and ignored.' },
  },
  // `checkLine` validates the properties, so that the error messages are those of CoreDNS.
  checksItself: true,
  configure: (input) => input.directives.map((directive) => configureRule(input, directive)),
  create: (rules, ports) => ({
    handle: (query, context) => answerFromRules(rules, query, context, ports),
    // The server may answer a repeated query from a stored response, without running the plugins. These two members
    // tell it when that is safe. `ignores` is true for a query that every rule passes to the next plugin.
    ignores: (query) => rules.every((rule) => skipsQuery(rule, query)),
    // True if no rule applies to any name at or below `suffix`, so that one stored NXDOMAIN may answer them all.
    treatsAlike: (suffix) =>
      rules.every(({ zones }) => longestZone(zones, suffix) === undefined && !hasZoneUnder(suffix, zones)),
  }),
})

function configureRule(input: ConfigureInput, directive: Directive): TemplateRule {
  // `input.fail` reports a problem without throwing, so an invalid value is replaced with a default below.
  const [classText, typeText, ...zones] = directive.args
  for (const line of directive.block ?? []) checkLine(input, line)
  const linesNamed = (name: string): Directive[] => (directive.block ?? []).filter((line) => line.name.text === name)
  const argumentsOf = (name: string): DirectiveToken[] => linesNamed(name).flatMap((line) => line.args)
  const classValue = parseClassMnemonic(classText?.text ?? '')
  if (classValue === undefined) input.fail(`invalid query class ${classText?.text}`, classText ?? directive.end)
  else if (classText !== undefined && typeText === undefined) {
    input.fail(`Wrong argument count or unexpected line ending after '${classText.text}'`, classText)
  }
  const typeValue = parseTypeMnemonic(typeText?.text ?? '')
  // CoreDNS's message says "class" although the type is invalid.
  if (typeValue === undefined && typeText !== undefined) input.fail(`invalid RR class ${typeText.text}`, typeText)
  const patterns = argumentsOf('match').map((token) => patternOf(input, token))
  const code = argumentsOf('rcode').pop()
  const rcodeValue = code === undefined ? rcode.NOERROR : parseRcodeMnemonic(code.text)
  if (rcodeValue === undefined && code !== undefined) input.fail(`unknown rcode ${code.text}`, code)
  const ederrorLine = linesNamed('ederror').pop()
  return {
    class: classValue ?? rrClass.IN,
    type: typeValue ?? rrType.ANY,
    zones: zonesOrBlock(input, zones),
    patterns: patterns.length === 0 ? [{ text: '.*', compiled: mustCompile('.*') }] : patterns,
    answer: argumentsOf('answer').map((token) => sectionTemplate(input, token, 'answer')),
    additional: argumentsOf('additional').map((token) => sectionTemplate(input, token, 'additional')),
    authority: argumentsOf('authority').map((token) => sectionTemplate(input, token, 'authority')),
    rcode: rcodeValue ?? rcode.NOERROR,
    ...(ederrorLine === undefined ? {} : { extendedError: extendedErrorOf(input, ederrorLine) }),
    fallthrough: linesNamed('fallthrough').flatMap((line) => fallthroughZones(line)),
    conditions: conditionsOf(input, directive.block ?? []),
  }
}

/** Validates a property. COMPAT: an unknown one is reported as a wrong argument count. */
function checkLine(input: ConfigureInput, { name, args, end }: Directive): void {
  const spec = Object.hasOwn(template.properties ?? {}, name.text) ? template.properties?.[name.text] : undefined
  if (spec !== undefined && args.length >= spec.min && args.length <= spec.max) return
  // Report the unknown name, the first surplus argument, or the end of a line that has too few.
  const at = spec === undefined ? name : (args[spec.max] ?? end)
  input.fail(`Wrong argument count or unexpected line ending after '${at.text}'`, at)
}

function extendedErrorOf(input: ConfigureInput, { args, end }: Directive): { code: number; text: string } {
  const [code, text] = args
  // The code is an unsigned 16-bit integer. A string result is the error message of Go's `ParseUint`.
  const parsed = parseIntegerOrError(code?.text ?? '', 'ParseUint', 16)
  if (typeof parsed === 'string') input.fail(`error parsing extended DNS error code ${code?.text}, ${parsed}`, end)
  return { code: Number(parsed), text: text?.text ?? '' }
}

function patternOf(input: ConfigureInput, token: DirectiveToken): Pattern {
  const { text } = token
  const compiled = compileGoRegexp(text)
  if (!('error' in compiled)) return { text, compiled }
  input.fail(`could not parse regex: ${text}, ${compiled.error}`, token)
  // The error has been reported, so the pattern is only a placeholder.
  return { text, compiled: mustCompile('$^') }
}

function sectionTemplate(input: ConfigureInput, token: DirectiveToken, section: string): SectionTemplate {
  const render = compileTemplate(token.text)
  if (typeof render === 'function') return { text: token.text, render }
  input.fail(`could not compile template: ${token.text}, template: ${section}:1: ${render.error}`, token)
  return { text: token.text, render: () => '' }
}

function answerFromRules(
  rules: readonly TemplateRule[],
  query: Query,
  context: Context,
  ports: Ports,
): Eventually<Outcome> {
  const name = foldName(query.name)
  for (const rule of rules) {
    const zone = longestZone(rule.zones, name)
    if (zone === undefined || !hasClassAndType(rule, query)) continue
    const match = firstMatch(rule.patterns, name)
    if (match === undefined) {
      // In a rule's zone, a name that does not match gets SERVFAIL unless it falls through.
      if (!fallsThrough(rule.fallthrough, name)) return failed(rcode.SERVFAIL)
      continue
    }
    const data = templateData(rule, query, zone, match, context)
    const variables = variablesOf(rule.conditions, query, context.metadata, data)
    // `failed` means that an expression threw, and `unmet` that a condition is false.
    if (variables === 'failed') return failed(rcode.SERVFAIL)
    if (variables === 'unmet') {
      if (!fallsThrough(rule.fallthrough, name)) return failed(rcode.SERVFAIL)
      continue
    }
    const { server, view } = context.server
    const labels = [server, zone, view, String(data['Class']), String(data['Type'])]
    ports.metrics.add('coredns_template_matches_total', labels)
    if (rule.rcode === rcode.SERVFAIL) return failed(rcode.SERVFAIL)
    const countFailure: CountFailure = (metric, section, text) => ports.metrics.add(metric, [...labels, section, text])
    return makeReply(rule, { ...data, Var: variables }, query, context, countFailure)
  }
  return next
}

function hasClassAndType(rule: TemplateRule, query: Query): boolean {
  const matchesClass = rule.class === rrClass.ANY || query.class === rrClass.ANY || rule.class === query.class
  const matchesType = rule.type === rrType.ANY || query.type === rrType.ANY || rule.type === query.type
  return matchesClass && matchesType
}

/** Reports whether a rule passes a query on based on its name, type and class alone, and so for every client. */
function skipsQuery(rule: TemplateRule, query: Query): boolean {
  const name = foldName(query.name)
  if (longestZone(rule.zones, name) === undefined || !hasClassAndType(rule, query)) return true
  return fallsThrough(rule.fallthrough, name) && firstMatch(rule.patterns, name) === undefined
}

interface Match {
  readonly pattern: Pattern
  readonly groups: readonly string[]
}

function firstMatch(patterns: readonly Pattern[], name: Name): Match | undefined {
  for (const pattern of patterns) {
    const groups = pattern.compiled.exec(name)
    if (groups) return { pattern, groups }
  }
  return undefined
}

/** Returns the value of `.` in templates. `isStructure` marks a Go struct, in which a missing field is an error. */
function templateData(rule: TemplateRule, query: Query, zone: Name, match: Match, context: Context): TemplateObject {
  const { groups, pattern } = match
  const numbered = Object.fromEntries(groups.map((text, i) => [String(i), text]))
  const named = Object.fromEntries(
    Object.entries(pattern.compiled.namedGroups).map(([key, i]) => [key, groups[i] ?? '']),
  )
  const question = { isStructure: true, Name: query.name, Qtype: query.type, Qclass: query.class }
  return {
    isStructure: true,
    Name: foldName(query.name),
    Zone: zone,
    Type: mnemonicOrEmpty(typeName(query.type === rrType.ANY ? rule.type : query.type)),
    Class: mnemonicOrEmpty(className(query.class === rrClass.ANY ? rule.class : query.class)),
    Match: groups,
    Group: { ...numbered, ...named },
    Remote: query.client.address,
    Question: question,
    Regex: match.pattern.text,
    Message: messageData(query, question),
    Meta: (label) => context.metadata.get(String(label))?.() ?? '',
  }
}

/** COMPAT: a type or class without a name is rendered as an empty string. */
function mnemonicOrEmpty(name: string): string {
  return /^(?:TYPE|CLASS)[0-9]/.test(name) ? '' : name
}

/** Returns the value of `.Message`: the fields of the query message that templates are likely to use. */
function messageData(query: Query, question: TemplateObject): TemplateObject {
  return {
    isStructure: true,
    Id: query.id,
    Response: false,
    Opcode: query.opcode,
    Authoritative: false,
    Truncated: false,
    RecursionDesired: query.recursionDesired,
    RecursionAvailable: false,
    Zero: false,
    AuthenticatedData: query.authenticData,
    CheckingDisabled: query.checkingDisabled,
    Rcode: 0,
    Question: [question],
    Answer: [],
    Ns: [],
  }
}

type TemplateFailure = 'coredns_template_template_failures_total' | 'coredns_template_rr_failures_total'
type CountFailure = (metric: TemplateFailure, section: string, text: string) => void

function makeReply(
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
  if ('error' in answer) return failed(rcode.SERVFAIL, answer.error)
  if ('error' in additional) return failed(rcode.SERVFAIL, additional.error)
  if ('error' in authority) return failed(rcode.SERVFAIL, authority.error)
  const reply: Reply = {
    ...emptyReply,
    rcode: rule.rcode,
    authoritative: true,
    answer: [],
    additional: additional.records,
    authority: authority.records,
    ...(rule.extendedError && extendedError(rule.extendedError.code, rule.extendedError.text)),
  }
  return whenReady(resolveCnames(answer.records, query, context), (completed) => replied({ ...reply, ...completed }))
}

type Rendered = { readonly records: readonly DnsRecord[] } | { readonly error: string }

function renderSection(
  rule: TemplateRule,
  section: 'answer' | 'additional' | 'authority',
  data: TemplateObject,
  countFailure: CountFailure,
): Rendered {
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
  // `Eventually` is a value or a promise. `whenReady` chains like `then`, but stays synchronous for a value.
  let pending: Eventually<AnswerSection> = { answer: [], truncated: false }
  for (const record of answer) {
    pending = whenReady(pending, (done: AnswerSection): Eventually<AnswerSection> => {
      const target = record.type === rrType.CNAME && isAddress ? targetOf(record) : undefined
      if (target === undefined) return { ...done, answer: [...done.answer, record] }
      return whenReady(context.lookup(withQuestion(query, target)), (reply) => ({
        answer: [...done.answer, record, ...(reply?.answer ?? [])],
        truncated: reply === undefined ? done.truncated : reply.truncated,
      }))
    })
  }
  return pending
}
