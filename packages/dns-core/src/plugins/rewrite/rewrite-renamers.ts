// Compiles the FROM and TO of a `rewrite` rule into functions that rename, for rewrite-config.ts (CoreDNS
// plugin/rewrite). For example, `rewrite name suffix .example.org .cluster.local` maps `web.example.org.` to
// `web.cluster.local.`.
//
// A *renamer* maps a query name or a CNAME target to its replacement. A *reply edit* renames in the reply: an `owner`
// edit changes a record's name, and a `value` edit the name in its data. An invalid pattern throws a `RuleError`.

import { compileGoRegexp, type GoRegexp, substituteGroups } from '../../go/regexp/go-regexp.ts'
import { foldName, type Name } from '../../message/name.ts'
import { isMetadataLabel, type ReplyEdit, RuleError } from './rewrite-rules.ts'

/** How a rule's FROM matches a name. */
export type MatchKind = 'exact' | 'prefix' | 'suffix' | 'substring' | 'regex'

/** Returns a function that maps a name to its replacement, or to `undefined` if the rule does not match. */
export function compileRenamer(kind: MatchKind, from: string, to: string): (name: Name) => Name | undefined {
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
        return match ? substituteGroups(target, match) : undefined
      }
    }
  }
}

/**
 * Like `compileRenamer`, for a regex rule with the `metadata` keyword. In its replacement, `{1}` is a capture group and
 * `{kubernetes/namespace}` is a metadata label.
 */
export function compileMetadataRenamer(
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
  if (!isMetadataLabel(label) || label.includes('{')) {
    throw new RuleError(`invalid metadata label ${JSON.stringify(label)} in name replacement`)
  }
  return { kind: 'metadata', label }
}

/** Like `compileRenamer`, for CNAME targets, except that only `exact` appends a final dot to `from` and `to`. */
export function compileCnameRenamer(kind: MatchKind, from: string, to: string): (target: Name) => Name | undefined {
  switch (kind) {
    case 'regex': {
      const pattern = compileGoRegexp(from)
      if ('error' in pattern) throw new RuleError(`invalid cname rewrite regex pattern: ${pattern.error}`)
      return (target) => {
        const match = pattern.exec(target)
        return match ? substituteGroups(to, match) : undefined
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

/** Compiles `answer name|value FROM TO`. Names that do not match the regular expression FROM stay as they are. */
export function compileAnswerEdit(type: 'name' | 'value', from: string, to: string, messagePrefix: string): ReplyEdit {
  const pattern = compilePattern(from, to, messagePrefix)
  const rewrite = (name: Name): Name => {
    const match = pattern.exec(name)
    return match ? substituteGroups(withFinalDot(foldName(to)), match) : name
  }
  return { kind: type === 'name' ? 'owner' : 'value', rewrite }
}

/**
 * Returns the reply edits that rename `from`, and the names below it, back to `to`, in both owner names and record
 * data.
 */
export function editsRestoringName(from: Name, to: Name): readonly ReplyEdit[] {
  const rewrite = (name: Name): Name => {
    if (name === from) return to
    return name.endsWith(`.${from}`) ? name.slice(0, name.length - from.length) + to : name
  }
  return [
    { kind: 'owner', rewrite },
    { kind: 'value', rewrite },
  ]
}

/** Returns the reply edits that replace the suffix `from` with `to`, in both owner names and record data. */
export function editsRestoringSuffix(from: string, to: string): readonly ReplyEdit[] {
  const rewrite = (name: Name): Name => (name.endsWith(from) ? name.slice(0, name.length - from.length) + to : name)
  return [
    { kind: 'owner', rewrite },
    { kind: 'value', rewrite },
  ]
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
export function absoluteLowerCase(text: string): string {
  return foldName(withFinalDot(text))
}

/** Ensures a final dot. COMPAT: a replacement is always made absolute (plugin.Name.Normalize). */
function withFinalDot(text: string): string {
  return text.endsWith('.') ? text : `${text}.`
}
