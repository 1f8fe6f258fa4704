// Parses each `rewrite` directive into a `RewriteRule`, which rewrite.ts applies to queries (CoreDNS plugin/rewrite).
//
// A rule's `apply` returns `undefined` if it does not match. Otherwise it returns the changed query and `replyRules`,
// the edits to make to the reply. An `owner` edit changes a record's name, and a `value` edit the name in its data.
// KIND, in the syntax below, is how a rule matches names: `exact` (the default), `prefix`, `suffix`, `substring` or
// `regex`. The mode, `stop` or `continue`, says whether later rules still run after a match.
// COMPAT marks behaviour that exists only to match CoreDNS.

import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { Directive } from '../../corefile/directive.ts'
import { compileGoRegexp, fillGroups, type GoRegexp } from '../../go/regexp/go-regexp.ts'
import { foldName, type Name } from '../../message/name.ts'
import { parseClassMnemonic, parseRcodeMnemonic, parseTypeMnemonic } from '../shared/mnemonics.ts'
import { ednsRule, isLabel } from './rewrite-edns.ts'
import { type ReplyRule, type RewriteRule, RuleError } from './rewrite-rules.ts'

type Mode = RewriteRule['mode']
type MatchKind = 'exact' | 'prefix' | 'suffix' | 'substring' | 'regex'

/** Parses one directive. The rule may be written on the directive's line, or spread over the lines of its block. */
export function rewriteRule(input: ConfigureInput, directive: Directive): RewriteRule {
  const { args, block = [] } = directive
  const tokens = [args, ...block.map((line) => [line.name, ...line.args])].flat().map((token) => token.text)
  try {
    // COMPAT: with two or more arguments on the directive's line, a block is an error. CoreDNS takes it for a second,
    // empty rule.
    if (args.length >= 2 && directive.block !== undefined) throw new RuleError('no rule type specified for rewrite')
    return readRule(tokens)
  } catch (cause) {
    if (!(cause instanceof RuleError)) throw cause
    input.failPlain(cause.message)
    // The error has been reported, so the rule is only a placeholder.
    return { mode: 'continue', apply: () => undefined }
  }
}

/** Parses `[stop|continue] TYPE ARGS...`. The mode defaults to `stop`. */
function readRule(tokens: readonly string[]): RewriteRule {
  const [first = ''] = tokens
  const keyword = first.toLowerCase()
  const hasMode = keyword === 'continue' || keyword === 'stop'
  const mode = hasMode ? keyword : 'stop'
  const [type = '', ...args] = hasMode ? tokens.slice(1) : tokens
  if (type === '')
    throw new RuleError(hasMode ? `${mode} rule must begin with a rule type` : 'no rule type specified for rewrite')
  switch (type.toLowerCase()) {
    case 'name':
      return nameRule(mode, args)
    case 'type':
      return typeOrClassRule(mode, args, 'type', parseTypeMnemonic)
    case 'class':
      return typeOrClassRule(mode, args, 'class', parseClassMnemonic)
    case 'ttl':
      return ttlRule(mode, args)
    case 'rcode':
      return rcodeRule(mode, args)
    case 'cname':
      return cnameRule(mode, args)
    case 'edns0':
      return { ...ednsRule(mode, args), dependsOnClient: true }
    case 'answer':
      throw new RuleError('response rewrites must begin with a name rule')
    default:
      throw new RuleError(`invalid rule type ${JSON.stringify(first)}`)
  }
}

function isMatchKind(text: string): text is MatchKind {
  return ['exact', 'prefix', 'suffix', 'substring', 'regex'].includes(text)
}

/** Parses `name [KIND] FROM TO [metadata] [answer …]`. */
function nameRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length < 2) throw new RuleError('too few arguments for a name rule')
  const hasKind = args.length > 2
  const kind = hasKind ? (args[0] ?? '').toLowerCase() : 'exact'
  const [from = '', to = ''] = hasKind ? args.slice(1) : args
  const hasMetadata = args[3] === 'metadata'
  if (hasMetadata && kind !== 'regex' && isMatchKind(kind)) {
    throw new RuleError('metadata is only supported for regex name rules')
  }
  const answerOptions = parseAnswerOptions(kind, args.slice(hasMetadata ? 4 : 3))
  if (!isMatchKind(kind)) {
    throw new RuleError(
      `name rule supports only exact, prefix, suffix, substring, and regex name matching, received: ${kind}`,
    )
  }
  const rename = hasMetadata ? metadataRenamer(from, to) : renamer(kind, from, to)
  // Names in the reply are renamed back for every `exact` rule, and for other rules with `answer auto`. A suffix rule
  // swaps the suffix back in all names. The other kinds map the rewritten name to the original one.
  const suffixUndoRules =
    kind === 'suffix' && answerOptions.isAuto ? suffixUndo(absoluteLowerCase(to), absoluteLowerCase(from)) : []
  const restoresWholeName = kind === 'exact' || (answerOptions.isAuto && kind !== 'suffix')
  return {
    mode,
    // The server may answer a repeated query from a stored response if no rule affects it. It uses these two members to
    // decide. Metadata can vary by client, and every name that the rule can match ends in `nameEnding`.
    dependsOnClient: hasMetadata,
    ...(kind === 'exact' || kind === 'suffix' ? { nameEnding: absoluteLowerCase(from) } : {}),
    apply(query, metadata) {
      const name = foldName(query.name)
      const renamed = rename(name, (label) => metadata.get(label)?.() ?? '')
      if (renamed === undefined) return undefined
      const undoRules = restoresWholeName ? wholeNameUndo(renamed, name) : suffixUndoRules
      return { query: { ...query, name: renamed }, replyRules: [...undoRules, ...answerOptions.rules] }
    },
  }
}

/** Returns a function that maps a name to its replacement, or to `undefined` if the rule does not match. */
function renamer(kind: MatchKind, from: string, to: string): (name: Name) => Name | undefined {
  // COMPAT: prefixes and substrings get a final dot, like names (plugin.Name.Normalize). The prefix `foo` therefore
  // matches `foo.example.` but not `foobar.example.`.
  const source = absoluteLowerCase(from)
  const target = absoluteLowerCase(to)
  switch (kind) {
    case 'exact':
      return (name) => (name === source ? target : undefined)
    case 'prefix':
      return (name) => (name.startsWith(source) ? target + name.slice(source.length) : undefined)
    case 'suffix':
      return (name) => (name.endsWith(source) ? name.slice(0, name.length - source.length) + target : undefined)
    case 'substring':
      return (name) => (name.includes(source) ? name.replaceAll(source, target) : undefined)
    case 'regex': {
      const pattern = compilePattern(from, to)
      return (name) => {
        const match = pattern.exec(name)
        return match ? fillGroups(target, match) : undefined
      }
    }
  }
}

/**
 * Like `renamer`, for a regex rule with the `metadata` keyword. In its replacement, `{1}` is a capture group and
 * `{kubernetes/namespace}` is a metadata label.
 */
function metadataRenamer(
  from: string,
  to: string,
): (name: Name, metadataValueOf: (label: string) => string) => Name | undefined {
  // The empty replacement makes `compilePattern` skip its check of group references. `parsePlaceholder` checks them.
  const pattern = compilePattern(from, '')
  // `split` puts literal text at even indexes, and placeholders at odd ones.
  const parts = withFinalDot(to)
    .split(/(\{[^}]*\}?)/)
    .map((text, i) => (i % 2 === 0 ? parseLiteral(text) : parsePlaceholder(text, pattern)))
  return (name, metadataValueOf) => {
    const match = pattern.exec(name)
    if (!match) return undefined
    const filled = parts.map((part) => {
      if (part.kind === 'literal') return part.text
      if (part.kind === 'group') return match[part.index] ?? ''
      const value = metadataValueOf(part.label)
      return value === '' ? undefined : value.toLowerCase()
    })
    // An absent or empty label skips the rule (CoreDNS plugin/rewrite/name_metadata.go).
    return filled.includes(undefined) ? undefined : filled.join('')
  }
}

type ReplacementPart =
  | { readonly kind: 'literal'; readonly text: string }
  | { readonly kind: 'group'; readonly index: number }
  | { readonly kind: 'metadata'; readonly label: string }

function parseLiteral(text: string): ReplacementPart {
  if (text.includes('}')) throw new RuleError('unmatched closing brace in metadata name replacement')
  return { kind: 'literal', text: text.toLowerCase() }
}

function parsePlaceholder(text: string, pattern: GoRegexp): ReplacementPart {
  if (!text.endsWith('}')) throw new RuleError('unclosed placeholder in metadata name replacement')
  const label = text.slice(1, -1)
  if (/^[+-]?[0-9]+$/.test(label)) {
    const index = Number(label)
    if (index >= 0 && index <= pattern.groupCount) return { kind: 'group', index }
    throw new RuleError(`capture group ${label} does not exist in name matching pattern`)
  }
  if (!isLabel(label) || label.includes('{')) {
    throw new RuleError(`invalid metadata label ${JSON.stringify(label)} in name replacement`)
  }
  return { kind: 'metadata', label }
}

/** Parses the `answer auto` and `answer name|value FROM TO` options of a name rule. */
function parseAnswerOptions(kind: string, tokens: readonly string[]): { isAuto: boolean; rules: readonly ReplyRule[] } {
  if (tokens.length === 0) return { isAuto: false, rules: [] }
  if (tokens.length < 2) throw new RuleError(`invalid arguments for ${kind} rule`)
  const rules: ReplyRule[] = []
  let isAuto = false
  for (let at = 0; at < tokens.length;) {
    // Only the first option needs the keyword `answer`.
    if (tokens[at] === 'answer') at++
    else if (at === 0) {
      throw new RuleError(`exceeded the number of arguments for a non-answer rule argument for ${kind} rule`)
    }
    const type = tokens[at++]
    if (type === undefined) throw new RuleError(`type missing for answer rule for ${kind} rule`)
    if (type === 'auto') {
      isAuto = true
      continue
    }
    if (type !== 'name' && type !== 'value') {
      throw new RuleError(`invalid type ${JSON.stringify(type)} for answer rule for ${kind} rule`)
    }
    const [from, to] = tokens.slice(at, at + 2)
    if (from === undefined || to === undefined) {
      throw new RuleError(`${type} answer rule for ${kind} rule: 2 arguments required`)
    }
    at += 2
    rules.push(answerRule(type, from, to, `${type} answer rule for ${kind} rule: `))
  }
  if (isAuto && rules.some((rule) => rule.kind === 'owner')) {
    throw new RuleError('auto name answer rule cannot be combined with explicit name anwer rules')
  }
  return { isAuto, rules }
}

/** Compiles `answer name|value FROM TO`. Names that do not match the regular expression FROM stay as they are. */
function answerRule(type: 'name' | 'value', from: string, to: string, messagePrefix: string): ReplyRule {
  const pattern = compilePattern(from, to, messagePrefix)
  const rewrite = (name: Name): Name => {
    const match = pattern.exec(name)
    return match ? fillGroups(withFinalDot(foldName(to)), match) : name
  }
  return { kind: type === 'name' ? 'owner' : 'value', rewrite }
}

/**
 * Returns reply rules that rename `from`, and the names below it, back to `to`, in both owner names and record data.
 */
function wholeNameUndo(from: Name, to: Name): readonly ReplyRule[] {
  const rewrite = (name: Name): Name => {
    if (name === from) return to
    return name.endsWith(`.${from}`) ? name.slice(0, name.length - from.length) + to : name
  }
  return [
    { kind: 'owner', rewrite },
    { kind: 'value', rewrite },
  ]
}

/** Returns reply rules that replace the suffix `from` with `to`, in both owner names and record data. */
function suffixUndo(from: string, to: string): readonly ReplyRule[] {
  const rewrite = (name: Name): Name => (name.endsWith(from) ? name.slice(0, name.length - from.length) + to : name)
  return [
    { kind: 'owner', rewrite },
    { kind: 'value', rewrite },
  ]
}

/** Parses `type FROM TO` or `class FROM TO`. */
function typeOrClassRule(
  mode: Mode,
  args: readonly string[],
  field: 'type' | 'class',
  parse: (text: string) => number | undefined,
): RewriteRule {
  if (args.length !== 2) throw new RuleError(`${field} rules must have exactly two arguments`)
  const [from, to] = args.map((text) => {
    const value = parse(text.toUpperCase())
    if (value === undefined) throw new RuleError(`invalid ${field} ${JSON.stringify(text.toUpperCase())}`)
    return value
  })
  return {
    mode,
    apply: (query) => (query[field] === from ? { query: { ...query, [field]: to }, replyRules: [] } : undefined),
  }
}

/** Parses `ttl [KIND] NAME SECONDS|MIN-MAX`. Either end of a range may be omitted. */
function ttlRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length < 2) throw new RuleError(`too few (${args.length}) arguments for a ttl rule`)
  // With too many arguments the range is empty, and is rejected below.
  const range = args.length <= 3 ? (args[args.length - 1] ?? '') : ''
  const limits = parseTtlRange(range)
  if (limits === undefined) throw new RuleError(`invalid TTL '${range}' for a ttl rule`)
  return ruleEditingReply(mode, args.slice(0, -1), { kind: 'ttl', ...limits })
}

/** The upper end of a range such as `30-`: the largest TTL of RFC 2181 §8. An explicit value may use all 32 bits. */
const defaultMaxTtl = 2 ** 31 - 1

function parseTtlRange(range: string): { min: number; max: number } | undefined {
  if (range === '-' || !/^(?:[0-9]+|[0-9]*-[0-9]*)$/.test(range)) return undefined
  // A single number is both ends of the range.
  const [low = '', high = low] = range.split('-')
  const min = low === '' ? 0 : Number(low)
  const max = high === '' ? defaultMaxTtl : Number(high)
  return min <= max && max < 2 ** 32 ? { min, max } : undefined
}

/** Parses `rcode [KIND] NAME FROM TO`. */
function rcodeRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length < 3) throw new RuleError(`too few (${args.length}) arguments for a rcode rule`)
  // With too many arguments both codes are empty, and are rejected below.
  const [fromText = '', toText = ''] = args.length <= 4 ? args.slice(-2) : []
  const [from, to] = [fromText, toText].map(rcodeOf)
  if (from === undefined) throw new RuleError(`invalid matching RCODE '${fromText}' for a rcode rule`)
  if (to === undefined) throw new RuleError(`invalid replacement RCODE '${toText}' for a rcode rule`)
  return ruleEditingReply(mode, args.slice(0, -2), { kind: 'rcode', from, to })
}

/** Parses a response code from its name or from a number up to 23 (BADCOOKIE, the highest assigned code). */
function rcodeOf(text: string): number | undefined {
  return /^[0-9]+$/.test(text) && Number(text) <= 23 ? Number(text) : parseRcodeMnemonic(text.toUpperCase())
}

/** Returns a rule that leaves the query unchanged, and applies `rule` to the reply if `args` (`[KIND] NAME`) match. */
function ruleEditingReply(mode: Mode, args: readonly string[], rule: ReplyRule): RewriteRule {
  const kind = args.length === 1 ? 'exact' : (args[0] ?? '').toLowerCase()
  if (!isMatchKind(kind))
    throw new RuleError(`${rule.kind} rule supports only exact, prefix, suffix, substring, and regex name matching`)
  const from = args[args.length - 1] ?? ''
  if (kind === 'regex' && 'error' in compileGoRegexp(from)) {
    throw new RuleError(`invalid regex pattern in a ${rule.kind} rule: ${from}`)
  }
  // Only whether the name matches is used, so the replacement is arbitrary.
  const rename = renamer(kind, from, '.')
  return {
    mode,
    apply: (query) => (rename(foldName(query.name)) === undefined ? undefined : { query, replyRules: [rule] }),
  }
}

/** Parses `cname [KIND] FROM TO`. The rule matches every query, because FROM applies to CNAME targets in the reply. */
function cnameRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length !== 2 && args.length !== 3) throw new RuleError(`too few (${args.length}) arguments for a cname rule`)
  const kind = args.length === 2 ? 'exact' : (args[0] ?? '').toLowerCase()
  if (!isMatchKind(kind)) throw new RuleError(`unknown cname rewrite type: ${kind}`)
  const [from = '', to = ''] = args.slice(-2).map((text) => text.toLowerCase())
  const rename = cnameRenamer(kind, from, to)
  return { mode, apply: (query) => ({ query, replyRules: [{ kind: 'cname', rewrite: rename }] }) }
}

/** Like `renamer`, for CNAME targets, except that only `exact` appends a final dot to `from` and `to`. */
function cnameRenamer(kind: MatchKind, from: string, to: string): (target: Name) => Name | undefined {
  switch (kind) {
    case 'regex': {
      const pattern = compileGoRegexp(from)
      if ('error' in pattern) throw new RuleError(`invalid cname rewrite regex pattern: ${pattern.error}`)
      return (target) => {
        const match = pattern.exec(target)
        return match ? fillGroups(to, match) : undefined
      }
    }
    case 'exact':
      return (target) => (target === absoluteLowerCase(from) ? absoluteLowerCase(to) : undefined)
    case 'prefix':
      return (target) => (target.startsWith(from) ? to + target.slice(from.length) : undefined)
    case 'suffix':
      return (target) => (target.endsWith(from) ? target.slice(0, target.length - from.length) + to : undefined)
    case 'substring':
      return (target) => (target.includes(from) ? target.replaceAll(from, to) : undefined)
  }
}

/** Compiles the pattern `from`. The replacement `to` must not have more distinct references than `from` has groups. */
function compilePattern(from: string, to: string, messagePrefix = ''): GoRegexp {
  const pattern = compileGoRegexp(from)
  if ('error' in pattern) throw new RuleError(`${messagePrefix}invalid regex matching pattern: ${from}`)
  // A reference is one of `{0}` to `{100}`.
  const groupReferences = new Set(to.match(/\{(?:[0-9]{1,2}|100)\}/g))
  if (groupReferences.size > pattern.groupCount) {
    throw new RuleError(
      `${messagePrefix}the rewrite regex pattern (${to}) uses more subexpressions than its corresponding matching regex pattern (${from})`,
    )
  }
  return pattern
}

/** Converts a name to lower case and ensures that it ends with a dot. */
function absoluteLowerCase(text: string): string {
  return foldName(withFinalDot(text))
}

/** Ensures a final dot. COMPAT: a replacement is always made absolute (plugin.Name.Normalize). */
function withFinalDot(text: string): string {
  return text.endsWith('.') ? text : `${text}.`
}
