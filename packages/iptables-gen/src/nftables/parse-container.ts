// Parses one set or map from the output of `nft list`. The lines of its body look like this:
//
//   type ipv4_addr . inet_proto . inet_service : verdict
//   elements = { 10.96.0.1 . tcp . 443 : goto service-X, 10.96.0.10 . udp . 53 : goto service-Y }
//
// ` . ` joins the fields of a key.

import { parseIp } from '@kubewire/kube-model'
import type { NftSetOrMap } from './changes.ts'
import { parseAddressRange } from './match-packet.ts'
import { splitElements } from './parse-listing.ts'
import { listIfAllDefined, parseDnatTarget, parsePacketFields, parseVerdict, protocolName } from './parse-values.ts'
import type { NftEndpointMapElement, NftVerdictMapElement } from './table.ts'

/**
 * Parses the body of a set or map, or returns `undefined` if any line or element is unsupported.
 *
 * The result's `fields` are the packet fields that the key is declared with, such as `daddr` for `typeof ip daddr`. A
 * declaration such as `type ipv4_addr` names no packet field, so `fields` is then empty.
 */
export function parseSetOrMap(name: string, lines: readonly string[]): NftSetOrMap | undefined {
  if (!lines.every((line) => supportedLinePattern.test(line))) return undefined
  const { keyType, valueType, hasRanges, timeout, elementList } = parseDeclaration(lines)
  const types = keyType.split(' . ')
  const listedElements = listIfAllDefined(
    splitElements(elementList).map((text) => parseElement(text, types, hasRanges)),
  )
  if (listedElements === undefined) return undefined
  const fields = parsePacketFields(keyType)
  if (valueType === undefined) {
    const elements = listedElements.map(({ key }) => key)
    return {
      kind: 'set',
      name,
      fields,
      hasRanges,
      elements,
      ...(timeout && { timeoutSeconds: parseTimeoutSeconds(timeout) }),
    }
  }
  if (valueType === 'verdict') {
    const elements = listIfAllDefined(listedElements.map(toVerdictElement))
    return elements && { kind: 'map', name, fields, elements }
  }
  // Any other map is taken to be an endpoint map of `--nftables-layout=flat`, whose values are DNAT targets.
  // Such a map serves one protocol, which appears in its key declaration, as in `tcp dport`.
  const protocol = /(\w+) dport/.exec(keyType)?.[1] ?? ''
  const elements = listIfAllDefined(listedElements.map(toEndpointElement))
  return elements && { kind: 'map', name, protocol, fields, elements }
}

/** The parts of a set's or map's body, as text. A part that is absent is empty. */
interface SetOrMapDeclaration {
  readonly keyType: string
  /** `undefined` for a set. */
  readonly valueType: string | undefined
  /** True for a set with `flags interval`. */
  readonly hasRanges: boolean
  readonly timeout: string
  /** The comma-separated elements, without the braces. */
  readonly elementList: string
}

function parseDeclaration(lines: readonly string[]): SetOrMapDeclaration {
  // Returns the rest of the first line that starts with the pattern, or an empty string.
  const textAfter = (start: RegExp): string => lines.find((line) => start.test(line))?.replace(start, '') ?? ''
  // A map's type is `KEY : VALUE`, so a missing value type means a set.
  const [keyType = '', valueType] = textAfter(/^type(?:of)? /).split(' : ')
  return {
    keyType,
    valueType,
    hasRanges: valueType === undefined && textAfter(/^flags /).includes('interval'),
    timeout: textAfter(/^timeout /),
    elementList: textAfter(/^elements = \{/).replace(/\}$/, ''),
  }
}

function toVerdictElement({ value, ...keyAndComment }: ListedElement): NftVerdictMapElement | undefined {
  const verdict = parseVerdict(value)
  return verdict && { ...keyAndComment, verdict }
}

function toEndpointElement({ key, value }: ListedElement): NftEndpointMapElement | undefined {
  const target = parseDnatTarget(value)
  return target && { key, ...target }
}

/** Converts a timeout such as `3h`, `1m30s` or `10800s` to seconds. */
function parseTimeoutSeconds(text: string): number {
  const [, days = 0, hours = 0, minutes = 0, seconds = 0] =
    /^(?:(\d+)d)?(?:(\d+)h)?(?:(\d+)m)?(?:(\d+)s)?/.exec(text) ?? []
  return ((Number(days) * 24 + Number(hours)) * 60 + Number(minutes)) * 60 + Number(seconds)
}

const supportedLinePattern =
  /^(?:(?:type|typeof|flags|size|timeout|gc-interval|policy) .*|counter|auto-merge|elements = \{.*\})$/
/** Matches the comment, timeout and counters that nft may print after an element's key. They do not affect matching. */
const elementMetadataPattern = / (?:comment "[^"]*"|(?:timeout|expires) \w+|counter packets \d+ bytes \d+)/g

/** An element whose `value` has not been parsed yet. In a set, the value is empty. */
interface ListedElement {
  readonly key: string
  readonly value: string
  readonly comment?: string
}

function parseElement(text: string, types: readonly string[], hasRanges: boolean): ListedElement | undefined {
  const [key = '', value = ''] = text.replaceAll(elementMetadataPattern, '').split(' : ')
  // In an interval set, a range is supported only in the last field of the key.
  const rangeIndex = hasRanges ? types.length - 1 : undefined
  const parts = listIfAllDefined(
    key.split(' . ').map((part, i) => parseKeyField(part, types[i] ?? '', i === rangeIndex)),
  )
  if (parts === undefined || parts.length !== types.length) return undefined
  const comment = / comment "([^"]*)"/.exec(text)?.[1]
  return { key: parts.join(' . '), value, ...(comment === undefined ? {} : { comment }) }
}

/** Validates and normalizes one field of an element's key. Returns `undefined` if its form is unsupported. */
function parseKeyField(text: string, type: string, mayBeRange: boolean): string | undefined {
  // `type` is a type name such as `ipv4_addr` or `inet_proto`, or an expression such as `ip daddr` or `meta l4proto`.
  if (type.endsWith('addr')) {
    if (!mayBeRange) return parseIp(text)?.text
    return parseAddressRange(text) === undefined ? undefined : text
  }
  if (type.endsWith('proto')) return /^\w+$/.test(text) ? protocolName(text) : undefined
  // Any other field, such as a port, must be a plain number.
  return /^\d+$/.test(text) ? text : undefined
}
