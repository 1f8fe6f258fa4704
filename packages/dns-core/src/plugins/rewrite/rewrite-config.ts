// Parses each `rewrite` directive into a `RewriteRule`, which rewrite.ts applies to queries (CoreDNS plugin/rewrite).
//
// A rule's `apply` returns `undefined` if it does not match. Otherwise it returns the changed query and `replyEdits`,
// the edits to make to the reply. An `owner` edit changes a record's name, and a `value` edit the name in its data.
// KIND, in the syntax below, is how a rule matches names: `exact` (the default), `prefix`, `suffix`, `substring` or
// `regex`. The mode, `stop` or `continue`, says whether later rules still run after a match.
// COMPAT marks behaviour that exists only to match CoreDNS.

import type { ConfigureInput } from '../../chain/plugin-definition.ts'
import type { Directive } from '../../corefile/directive.ts'
import { compileGoRegexp } from '../../go/regexp/go-regexp.ts'
import { foldName } from '../../message/name.ts'
import { parseClassMnemonic, parseRcodeMnemonic, parseTypeMnemonic } from '../shared/mnemonics.ts'
import { parseEdnsRule } from './rewrite-edns.ts'
import {
  absoluteLowerCase,
  compileAnswerEdit,
  compileCnameRenamer,
  compileMetadataRenamer,
  compileRenamer,
  editsRestoringName,
  editsRestoringSuffix,
  type MatchKind,
} from './rewrite-renamers.ts'
import { type ReplyEdit, type RewriteRule, RuleError } from './rewrite-rules.ts'

type Mode = RewriteRule['mode']

/** Parses one directive. The rule may be written on the directive's line, or spread over the lines of its block. */
export function parseRewriteDirective(input: ConfigureInput, directive: Directive): RewriteRule {
  const { args, block = [] } = directive
  const tokens = [args, ...block.map((line) => [line.name, ...line.args])].flat().map((token) => token.text)
  try {
    // COMPAT: with two or more arguments on the directive's line, a block is an error. CoreDNS takes it for a second,
    // empty rule.
    if (args.length >= 2 && directive.block !== undefined) throw new RuleError('no rule type specified for rewrite')
    return parseRuleTokens(tokens)
  } catch (cause) {
    if (!(cause instanceof RuleError)) throw cause
    input.failPlain(cause.message)
    // The error has been reported, so the rule is only a placeholder.
    return { mode: 'continue', apply: () => undefined }
  }
}

/** Parses `[stop|continue] TYPE ARGS...`. The mode defaults to `stop`. */
function parseRuleTokens(tokens: readonly string[]): RewriteRule {
  const [first = ''] = tokens
  const keyword = first.toLowerCase()
  const hasMode = keyword === 'continue' || keyword === 'stop'
  const mode = hasMode ? keyword : 'stop'
  const [type = '', ...args] = hasMode ? tokens.slice(1) : tokens
  if (type === '')
    throw new RuleError(hasMode ? `${mode} rule must begin with a rule type` : 'no rule type specified for rewrite')
  switch (type.toLowerCase()) {
    case 'name':
      return parseNameRule(mode, args)
    case 'type':
      return parseTypeOrClassRule(mode, args, 'type', parseTypeMnemonic)
    case 'class':
      return parseTypeOrClassRule(mode, args, 'class', parseClassMnemonic)
    case 'ttl':
      return parseTtlRule(mode, args)
    case 'rcode':
      return parseRcodeRule(mode, args)
    case 'cname':
      return parseCnameRule(mode, args)
    case 'edns0':
      return { ...parseEdnsRule(mode, args), dependsOnClient: true }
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
function parseNameRule(mode: Mode, args: readonly string[]): RewriteRule {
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
  const rename = hasMetadata ? compileMetadataRenamer(from, to) : compileRenamer(kind, from, to)
  // Names in the reply are renamed back for every `exact` rule, and for other rules with `answer auto`. A suffix rule
  // swaps the suffix back in all names. The other kinds map the rewritten name to the original one.
  const suffixUndoEdits =
    kind === 'suffix' && answerOptions.isAuto
      ? editsRestoringSuffix(absoluteLowerCase(to), absoluteLowerCase(from))
      : []
  const restoresWholeName = kind === 'exact' || (answerOptions.isAuto && kind !== 'suffix')
  return {
    mode,
    // The server may answer a repeated query from a stored response if no rule affects it. It uses these two members to
    // decide. Metadata can vary by client, and every name that the rule can match ends in `requiredNameSuffix`.
    dependsOnClient: hasMetadata,
    ...(kind === 'exact' || kind === 'suffix' ? { requiredNameSuffix: absoluteLowerCase(from) } : {}),
    apply(query, metadata) {
      const name = foldName(query.name)
      const renamed = rename(name, (label) => metadata.get(label)?.() ?? '')
      if (renamed === undefined) return undefined
      const undoEdits = restoresWholeName ? editsRestoringName(renamed, name) : suffixUndoEdits
      return { query: { ...query, name: renamed }, replyEdits: [...undoEdits, ...answerOptions.replyEdits] }
    },
  }
}

/** Parses the `answer auto` and `answer name|value FROM TO` options of a name rule. */
function parseAnswerOptions(
  kind: string,
  tokens: readonly string[],
): { isAuto: boolean; replyEdits: readonly ReplyEdit[] } {
  if (tokens.length === 0) return { isAuto: false, replyEdits: [] }
  if (tokens.length < 2) throw new RuleError(`invalid arguments for ${kind} rule`)
  const replyEdits: ReplyEdit[] = []
  let isAuto = false
  for (let at = 0; at < tokens.length; ) {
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
    replyEdits.push(compileAnswerEdit(type, from, to, `${type} answer rule for ${kind} rule: `))
  }
  if (isAuto && replyEdits.some((edit) => edit.kind === 'owner')) {
    throw new RuleError('auto name answer rule cannot be combined with explicit name anwer rules')
  }
  return { isAuto, replyEdits }
}

/** Parses `type FROM TO` or `class FROM TO`. */
function parseTypeOrClassRule(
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
    apply: (query) => (query[field] === from ? { query: { ...query, [field]: to }, replyEdits: [] } : undefined),
  }
}

/** Parses `ttl [KIND] NAME SECONDS|MIN-MAX`. Either end of a range may be omitted. */
function parseTtlRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length < 2) throw new RuleError(`too few (${args.length}) arguments for a ttl rule`)
  // With too many arguments the range is empty, and is rejected below.
  const range = args.length <= 3 ? (args[args.length - 1] ?? '') : ''
  const limits = parseTtlRange(range)
  if (limits === undefined) throw new RuleError(`invalid TTL '${range}' for a ttl rule`)
  return buildReplyOnlyRule(mode, args.slice(0, -1), { kind: 'ttl', ...limits })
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
function parseRcodeRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length < 3) throw new RuleError(`too few (${args.length}) arguments for a rcode rule`)
  // With too many arguments both codes are empty, and are rejected below.
  const [fromText = '', toText = ''] = args.length <= 4 ? args.slice(-2) : []
  const [from, to] = [fromText, toText].map(parseRcode)
  if (from === undefined) throw new RuleError(`invalid matching RCODE '${fromText}' for a rcode rule`)
  if (to === undefined) throw new RuleError(`invalid replacement RCODE '${toText}' for a rcode rule`)
  return buildReplyOnlyRule(mode, args.slice(0, -2), { kind: 'rcode', from, to })
}

/** Parses a response code from its name or from a number up to 23 (BADCOOKIE, the highest assigned code). */
function parseRcode(text: string): number | undefined {
  return /^[0-9]+$/.test(text) && Number(text) <= 23 ? Number(text) : parseRcodeMnemonic(text.toUpperCase())
}

/** Returns a rule that leaves the query unchanged, and edits the reply if `args` (`[KIND] NAME`) match. */
function buildReplyOnlyRule(mode: Mode, args: readonly string[], replyEdit: ReplyEdit): RewriteRule {
  const kind = args.length === 1 ? 'exact' : (args[0] ?? '').toLowerCase()
  if (!isMatchKind(kind))
    throw new RuleError(
      `${replyEdit.kind} rule supports only exact, prefix, suffix, substring, and regex name matching`,
    )
  const from = args[args.length - 1] ?? ''
  if (kind === 'regex' && 'error' in compileGoRegexp(from)) {
    throw new RuleError(`invalid regex pattern in a ${replyEdit.kind} rule: ${from}`)
  }
  // Only whether the name matches is used, so the replacement is arbitrary.
  const rename = compileRenamer(kind, from, '.')
  return {
    mode,
    apply: (query) => (rename(foldName(query.name)) === undefined ? undefined : { query, replyEdits: [replyEdit] }),
  }
}

/** Parses `cname [KIND] FROM TO`. The rule matches every query, because FROM applies to CNAME targets in the reply. */
function parseCnameRule(mode: Mode, args: readonly string[]): RewriteRule {
  if (args.length !== 2 && args.length !== 3) throw new RuleError(`too few (${args.length}) arguments for a cname rule`)
  const kind = args.length === 2 ? 'exact' : (args[0] ?? '').toLowerCase()
  if (!isMatchKind(kind)) throw new RuleError(`unknown cname rewrite type: ${kind}`)
  const [from = '', to = ''] = args.slice(-2).map((text) => text.toLowerCase())
  const rename = compileCnameRenamer(kind, from, to)
  return { mode, apply: (query) => ({ query, replyEdits: [{ kind: 'cname', rewrite: rename }] }) }
}
