// Implements `rewrite edns0 local|nsid|subnet set|append|replace|unset ...` for rewrite-config.ts. These rules change
// the EDNS options of a query before later plugins see it (CoreDNS plugin/rewrite/edns0.go).
//
// The option is `local` (any code and data), `nsid` (name server identifier) or `subnet` (the client's subnet).
// `append` adds it, `replace` overwrites an existing one, `set` does whichever applies, and `unset` removes it.
// Error messages, and behaviour marked COMPAT, match CoreDNS.

import { parseUint } from '../../go/parse-uint.ts'
import type { EdnsOption, Query } from '../../message/query.ts'
import { encodeClientSubnet, isInBraces, type OptionDataEncoder, parseLocalData } from './edns-option-data.ts'
import { type RewriteRule, RuleError } from './rewrite-rules.ts'

/** EDNS option codes (IANA). */
const nsidCode = 3
const subnetCode = 8

/** The EDNS option that a rule sets or removes. */
interface RuleOption {
  readonly code: number
  readonly encodeData: OptionDataEncoder
  /** Whether `append` adds the option even if the query already has one with this code. */
  readonly allowsDuplicates: boolean
  /** Whether this is a `local` option. If a query has such an option, the server copies it into the reply. */
  readonly isLocal: boolean
}

/**
 * Parses the arguments after `edns0`. Throws a `RuleError` if they are invalid. `mode` says whether later rules still
 * run after this one has matched. The rule's `apply` returns `undefined` for a query to which it does not apply.
 */
export function parseEdnsRule(mode: RewriteRule['mode'], args: readonly string[]): RewriteRule {
  if (args.length < 2) throw new RuleError('too few arguments for an EDNS0 rule')
  const [type = '', action = ''] = args.map((text) => text.toLowerCase())
  if (!['set', 'append', 'replace', 'unset'].includes(action))
    throw new RuleError(`invalid action: ${JSON.stringify(action)}`)
  const reverts = args[args.length - 1] === 'revert'
  // `unset` does not support `revert`, so there the keyword is left in and treated like any other argument.
  const optionArgs = reverts && action !== 'unset' ? args.slice(2, -1) : args.slice(2)
  const { code, encodeData, allowsDuplicates, isLocal } =
    action === 'unset' ? parseOptionToUnset(type, optionArgs) : parseOptionToSet(type, optionArgs)
  return {
    mode,
    ...(isLocal ? { echoedOptionCode: code } : {}),
    apply(query, metadata) {
      const options = query.edns?.options ?? []
      const existing = options.find((option) => option.code === code)
      const others = options.filter((option) => option.code !== code)
      if (action === 'unset') return { query: withOptions(query, others), replyEdits: [] }
      const optionData = encodeData(query, metadata)
      if (optionData === undefined) return undefined
      // COMPAT: even if there is no option to replace, a query without EDNS gets an OPT record (`withOptions` adds it).
      if (action === 'replace' && existing === undefined) {
        // The rule does not count as a match, so later rules still run.
        return { query: withOptions(query, options), replyEdits: [], isNonMatch: true }
      }
      if (action === 'append' && existing !== undefined && !allowsDuplicates) return undefined
      const option = { code, data: optionData }
      const isReplaced = existing !== undefined && action !== 'append'
      const newOptions = isReplaced
        ? options.map((candidate) => (candidate === existing ? option : candidate))
        : [...options, option]
      // With `revert`, the reply gets the client's original option back, or none if the rule added it.
      const undo = reverts ? { revertedOption: { code, original: isReplaced ? existing : undefined } } : {}
      return { query: withOptions(query, newOptions), replyEdits: [], ...undo }
    },
  }
}

// The argument counts in the error messages below are those of CoreDNS, and differ from the length of `optionArgs`.
function parseOptionToUnset(type: string, optionArgs: readonly string[]): RuleOption {
  const noData = { encodeData: () => undefined, allowsDuplicates: false }
  switch (type) {
    case 'local':
      if (optionArgs.length !== 1) throw new RuleError('local unset action requires exactly two arguments')
      return { ...noData, code: parseUint16(optionArgs[0] ?? ''), isLocal: true }
    case 'nsid':
    case 'subnet':
      if (optionArgs.length !== 0) throw new RuleError(`${type} unset action requires exactly one argument`)
      return { ...noData, code: type === 'nsid' ? nsidCode : subnetCode, isLocal: false }
    default:
      throw new RuleError(`invalid rule type ${JSON.stringify(type)}`)
  }
}

function parseOptionToSet(type: string, optionArgs: readonly string[]): RuleOption {
  switch (type) {
    case 'nsid':
      if (optionArgs.length !== 0) throw new RuleError('EDNS0 NSID rules can accept no more than one arg')
      return { code: nsidCode, encodeData: () => new Uint8Array(), allowsDuplicates: true, isLocal: false }
    case 'local': {
      if (optionArgs.length !== 2) throw new RuleError('EDNS0 local rules require three or four args')
      const [codeText = '', dataText = ''] = optionArgs
      const code = parseUint16(codeText)
      // Only an option with constant data may be added twice, not one with a `{variable}`.
      return { code, encodeData: parseLocalData(dataText), allowsDuplicates: !isInBraces(dataText), isLocal: true }
    }
    case 'subnet': {
      if (optionArgs.length !== 2) throw new RuleError('EDNS0 subnet rules require three or four args')
      const ipv4Bits = parsePrefixLength(optionArgs[0] ?? '', 32)
      const ipv6Bits = parsePrefixLength(optionArgs[1] ?? '', 128)
      const encodeData: OptionDataEncoder = (query) => encodeClientSubnet(query.client.address, ipv4Bits, ipv6Bits)
      return { code: subnetCode, encodeData, allowsDuplicates: false, isLocal: false }
    }
    default:
      throw new RuleError(`invalid rule type ${JSON.stringify(type)}`)
  }
}

/** Parses an option code or prefix length in decimal, hex (`0x`), octal (`0o` or a leading zero) or binary (`0b`). */
function parseUint16(text: string): number {
  const value = parseUint(text, 0, 16)
  if (typeof value === 'string') throw new RuleError(value)
  return Number(value)
}

function parsePrefixLength(text: string, max: number): number {
  const bits = parseUint16(text)
  if (bits > max) throw new RuleError(`invalid IPv${max === 32 ? 4 : 6} bit mask length ${bits}`)
  return bits
}

/** Replaces the query's options. A query without EDNS gets an OPT record that advertises 4096 bytes, as in CoreDNS. */
function withOptions(query: Query, options: readonly EdnsOption[]): Query {
  const edns = query.edns ?? { udpSize: 4096, version: 0, dnssecOk: false, options: [] }
  return { ...query, edns: { ...edns, options } }
}
