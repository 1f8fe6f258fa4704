// Implements `rewrite edns0 local|nsid|subnet set|append|replace|unset ...` for rewrite-config.ts. These rules change
// the EDNS options of a query before later plugins see it (CoreDNS plugin/rewrite/edns0.go).
//
// The option is `local` (any code and data), `nsid` (name server identifier) or `subnet` (the client's subnet).
// `append` adds it, `replace` overwrites an existing one, `set` does whichever applies, and `unset` removes it.
// Error messages, and behaviour marked COMPAT, match CoreDNS.

import type { MetadataLabels } from '../../chain/plugin.ts'
import { parseUint } from '../../go/parse-uint.ts'
import type { EdnsOption, Query } from '../../message/query.ts'
import { writeIpv4, writeIpv6 } from '../../wire/address-bytes.ts'
import { writeUint16 } from '../../wire/write-record.ts'
import { type RewriteRule, RuleError } from './rewrite-rules.ts'

/** Computes an option's data for a query. `undefined` means that the rule does not apply. */
type OptionData = (query: Query, metadata: MetadataLabels) => Uint8Array | undefined

/** EDNS option codes (IANA). */
const nsidCode = 3
const subnetCode = 8

/** The EDNS option that a rule sets or removes. */
interface RuleOption {
  readonly code: number
  readonly data: OptionData
  /** Whether `append` adds the option even if the query already has one with this code. */
  readonly allowsDuplicates: boolean
  /** Whether this is a `local` option. If a query has such an option, the server copies it into the reply. */
  readonly isLocal: boolean
}

/**
 * Parses the arguments after `edns0`. Throws a `RuleError` if they are invalid. `mode` says whether later rules still
 * run after this one has matched. The rule's `apply` returns `undefined` for a query to which it does not apply.
 */
export function ednsRule(mode: RewriteRule['mode'], args: readonly string[]): RewriteRule {
  if (args.length < 2) throw new RuleError('too few arguments for an EDNS0 rule')
  const [type = '', action = ''] = args.map((text) => text.toLowerCase())
  if (!['set', 'append', 'replace', 'unset'].includes(action))
    throw new RuleError(`invalid action: ${JSON.stringify(action)}`)
  const reverts = args[args.length - 1] === 'revert'
  // `unset` does not support `revert`, so there the keyword is left in and treated like any other argument.
  const optionArgs = reverts && action !== 'unset' ? args.slice(2, -1) : args.slice(2)
  const { code, data, allowsDuplicates, isLocal } =
    action === 'unset' ? optionToUnset(type, optionArgs) : optionToSet(type, optionArgs)
  return {
    mode,
    ...(isLocal ? { echoedOptionCode: code } : {}),
    apply(query, metadata) {
      const options = query.edns?.options ?? []
      const existing = options.find((option) => option.code === code)
      const others = options.filter((option) => option.code !== code)
      if (action === 'unset') return { query: withOptions(query, others), replyRules: [] }
      const optionData = data(query, metadata)
      if (optionData === undefined) return undefined
      // COMPAT: even if there is no option to replace, a query without EDNS gets an OPT record (`withOptions` adds it).
      if (action === 'replace' && existing === undefined) {
        // The rule does not count as a match, so later rules still run.
        return { query: withOptions(query, options), replyRules: [], isNonMatch: true }
      }
      if (action === 'append' && existing !== undefined && !allowsDuplicates) return undefined
      const option = { code, data: optionData }
      const isReplaced = existing !== undefined && action !== 'append'
      const newOptions = isReplaced
        ? options.map((candidate) => (candidate === existing ? option : candidate))
        : [...options, option]
      // With `revert`, the reply gets the client's original option back, or none if the rule added it.
      const undo = reverts ? { revertedOption: { code, original: isReplaced ? existing : undefined } } : {}
      return { query: withOptions(query, newOptions), replyRules: [], ...undo }
    },
  }
}

/** Reports whether a text has the form `PLUGIN/NAME` of a metadata label, a per-query value that a plugin provides. */
export function isLabel(text: string): boolean {
  const slash = text.indexOf('/')
  return slash > 0 && slash < text.length - 1
}

// The argument counts in the error messages below are those of CoreDNS, and differ from the length of `optionArgs`.
function optionToUnset(type: string, optionArgs: readonly string[]): RuleOption {
  const noData = { data: () => undefined, allowsDuplicates: false }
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

function optionToSet(type: string, optionArgs: readonly string[]): RuleOption {
  switch (type) {
    case 'nsid':
      if (optionArgs.length !== 0) throw new RuleError('EDNS0 NSID rules can accept no more than one arg')
      return { code: nsidCode, data: () => new Uint8Array(), allowsDuplicates: true, isLocal: false }
    case 'local': {
      if (optionArgs.length !== 2) throw new RuleError('EDNS0 local rules require three or four args')
      const [codeText = '', dataText = ''] = optionArgs
      const code = parseUint16(codeText)
      // Only an option with constant data may be added twice, not one with a `{variable}`.
      return { code, data: localData(dataText), allowsDuplicates: !isInBraces(dataText), isLocal: true }
    }
    case 'subnet': {
      if (optionArgs.length !== 2) throw new RuleError('EDNS0 subnet rules require three or four args')
      const ipv4Bits = parsePrefixLength(optionArgs[0] ?? '', 32)
      const ipv6Bits = parsePrefixLength(optionArgs[1] ?? '', 128)
      const data: OptionData = (query) => subnetData(query.client.address, ipv4Bits, ipv6Bits)
      return { code: subnetCode, data, allowsDuplicates: false, isLocal: false }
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

/**
 * Encodes a client subnet option (RFC 7871 §6): the family, the prefix length, scope 0, and the address truncated to
 * the prefix.
 */
function subnetData(address: string, ipv4Bits: number, ipv6Bits: number): Uint8Array {
  const isIpv6 = address.includes(':')
  const bits = isIpv6 ? ipv6Bits : ipv4Bits
  const bytes = addressBytes(address).slice(0, Math.ceil(bits / 8))
  const partialBits = bits % 8
  const last = bytes.length - 1
  if (partialBits > 0) bytes[last] = (bytes[last] ?? 0) & (0xff << (8 - partialBits))
  return Uint8Array.from([0, isIpv6 ? 2 : 1, bits, 0, ...bytes])
}

const variables: { readonly [name: string]: (query: Query) => Uint8Array } = {
  '{qname}': (query) => utf8Bytes(query.name),
  '{qtype}': (query) => uint16Bytes(query.type),
  '{client_ip}': (query) => addressBytes(query.client.address),
  '{client_port}': (query) => uint16Bytes(query.client.port),
  '{protocol}': (query) => utf8Bytes(query.transport === 'udp' ? 'udp' : 'tcp'),
  '{server_ip}': (query) => addressBytes(query.local.address),
  '{server_port}': (query) => uint16Bytes(query.local.port),
}

/** Parses the data of a `local` option: hex (`0x…`), a variable or metadata label in braces, or literal text. */
function localData(text: string): OptionData {
  if (text.startsWith('0x')) {
    const bytes = parseHex(text.slice(2))
    return () => bytes
  }
  if (!isInBraces(text)) return () => utf8Bytes(text)
  const label = text.slice(1, -1)
  if (isLabel(label)) {
    return (_query, metadata) => {
      const value = metadata.get(label)?.() ?? ''
      return value === '' ? undefined : utf8Bytes(value)
    }
  }
  const variable = Object.hasOwn(variables, text) ? variables[text] : undefined
  if (variable === undefined) throw new RuleError(`unsupported variable name ${JSON.stringify(text)}`)
  return variable
}

function isInBraces(text: string): boolean {
  return /^\{.*\}$/.test(text)
}

/** Decodes pairs of hex digits. The error messages are those of Go's encoding/hex. */
function parseHex(digits: string): Uint8Array {
  const invalidDigit = /[^0-9a-fA-F]/.exec(digits)?.[0]
  if (invalidDigit !== undefined) {
    const codePoint = (invalidDigit.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0')
    throw new RuleError(`encoding/hex: invalid byte: U+${codePoint} '${invalidDigit}'`)
  }
  if (digits.length % 2 === 1) throw new RuleError('encoding/hex: odd length hex string')
  return Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))
}

/** Replaces the query's options. A query without EDNS gets an OPT record that advertises 4096 bytes, as in CoreDNS. */
function withOptions(query: Query, options: readonly EdnsOption[]): Query {
  const edns = query.edns ?? { udpSize: 4096, version: 0, dnssecOk: false, options: [] }
  return { ...query, edns: { ...edns, options } }
}

function addressBytes(address: string): Uint8Array {
  const bytes = new Uint8Array(address.includes(':') ? 16 : 4)
  if (bytes.length === 16) writeIpv6(bytes, 0, address)
  else writeIpv4(bytes, 0, address)
  return bytes
}

function uint16Bytes(value: number): Uint8Array {
  const bytes = new Uint8Array(2)
  writeUint16(bytes, 0, value)
  return bytes
}

function utf8Bytes(text: string): Uint8Array {
  return new TextEncoder().encode(text)
}
