// Prints, parses and simulates the iptables matches `-s` and `-d`, which test the source and destination address.

import { type Cidr, cidrOf, contains, familyBits, parseCidr, parseIp } from '@kubewire/kube-model'
import { defineMatch, type MatchDefinition, negationPrefix, type PrintStyle, type RuleOption } from './define.ts'

/** `[!] -s CIDR`. */
export interface SourceMatch {
  readonly kind: 'source'
  readonly negated?: boolean
  readonly cidr: Cidr
  /**
   * If true, a single address is written as `10.0.0.1/32` instead of `10.0.0.1` in iptables-restore input. kube-proxy
   * does this for values that were given as CIDRs, such as `loadBalancerSourceRanges`.
   */
  readonly asPrefix?: boolean
}

/** `[!] -d CIDR`. */
export interface DestinationMatch {
  readonly kind: 'destination'
  readonly negated?: boolean
  readonly cidr: Cidr
  /** The same as `SourceMatch.asPrefix`. */
  readonly asPrefix?: boolean
}

/** Defines `-s`. Its syntax is `header` because it needs no `-m` module. */
export const sourceDefinition: MatchDefinition<SourceMatch> = defineMatch<SourceMatch>({
  kind: 'source',
  syntax: 'header',
  modules: [],
  valueCountByOption: { '-s': 1 },
  print: (match, style) => `${negationPrefix(match.negated)}-s ${printPrefix(match, style)}`,
  parse: ([option]) => parseAddressOption('source', option),
  evaluate: (match, packet) => contains(match.cidr, packet.source) !== (match.negated === true),
  describe: (match) => `source ${match.negated ? 'not ' : ''}${printShortPrefix(match)}`,
})

export const destinationDefinition: MatchDefinition<DestinationMatch> = defineMatch<DestinationMatch>({
  kind: 'destination',
  syntax: 'header',
  modules: [],
  valueCountByOption: { '-d': 1 },
  print: (match, style) => `${negationPrefix(match.negated)}-d ${printPrefix(match, style)}`,
  parse: ([option]) => parseAddressOption('destination', option),
  // The destination is unknown after a REDIRECT that may have chosen any of several local addresses.
  evaluate: (match, packet) =>
    packet.isDestinationUnknown ? 'unknown' : contains(match.cidr, packet.destination) !== (match.negated === true),
  describe: (match) => `destination ${match.negated ? 'not ' : ''}${printShortPrefix(match)}`,
})

// In its input for iptables-restore, kube-proxy normally omits the prefix length of a single address. iptables-save
// always prints it.
function printPrefix(match: SourceMatch | DestinationMatch, style: PrintStyle): string {
  return style.form === 'restore' ? printShortPrefix(match) : match.cidr.text
}

function printShortPrefix({ cidr, asPrefix }: SourceMatch | DestinationMatch): string {
  return cidr.bits === familyBits(cidr.family) && asPrefix !== true ? cidr.address.text : cidr.text
}

function parseAddressOption<K extends 'source' | 'destination'>(
  kind: K,
  option: RuleOption | undefined,
): { readonly kind: K; readonly negated?: boolean; readonly cidr: Cidr } | undefined {
  // Rewrite a value such as `10.0.0.0/255.0.0.0` to `10.0.0.0/8`.
  const text = (option?.values[0] ?? '').replace(/(?<=\/)\d+\.[\d.]+$/, prefixLengthOf)
  const address = parseIp(text)
  const cidr = address === undefined ? parseCidr(text) : cidrOf(address, familyBits(address.family))
  if (cidr === undefined) return undefined
  return option?.negated ? { kind, negated: true, cidr } : { kind, cidr }
}

/**
 * Converts a netmask, which old versions of iptables-save print, to a prefix length. A non-contiguous mask is returned
 * unchanged.
 */
function prefixLengthOf(netmask: string): string {
  const bits = parseIp(netmask)?.value.toString(2).padStart(32, '0')
  if (bits === undefined) return netmask
  const ones = /^(1*)0*$/.exec(bits)?.[1]
  return ones === undefined ? netmask : String(ones.length)
}
