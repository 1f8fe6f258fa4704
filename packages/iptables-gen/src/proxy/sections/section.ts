// The types and helpers for "sections". A section is a function that generates one kind of iptables rule, such as the
// cluster IP rule of a Service port. The other files in this directory implement them, and registry.ts sets their
// order.

import { type Cidr, familyBits, type Ip, type ObjectRef } from '@kubewire/kube-model'
import type { Match } from '../../match/registry.ts'
import type { Chain } from '../../ruleset/chain.ts'
import type { Rule } from '../../ruleset/rule.ts'
import type { TableName } from '../../ruleset/ruleset.ts'
import type { Target } from '../../target/registry.ts'
import type { CategorizedEndpoints } from '../categorize-endpoints.ts'
import { chainNames } from '../chain-names.ts'
import type { EndpointInfo } from '../endpoint.ts'
import type { ProxyOptions } from '../options.ts'
import type { ServicePortInfo } from '../service-port.ts'

/** Rules to add to a shared chain, such as KUBE-SERVICES, in the given table. */
export interface SharedChainRules extends Chain {
  readonly table: TableName
}

/** The settings that are the same for all Service ports. */
export interface SectionContext {
  readonly options: ProxyOptions
  /** The packet mark for masquerading, `2 ** masqueradeBit`. */
  readonly masqueradeMark: number
  /** True if the cluster has so many endpoints that per-endpoint rules omit their comments, to keep the rules small. */
  readonly isLargeCluster: boolean
}

/** One Service port with its endpoints, which is the input for generating rules in either proxy mode. */
export interface PortView {
  /** The port's settings from the Service, such as its addresses and traffic policies. */
  readonly facts: ServicePortInfo
  /** The endpoints that this node uses, grouped by traffic policy. */
  readonly endpoints: CategorizedEndpoints
  /** All endpoints of the port, including those that this node does not use. */
  readonly all: readonly EndpointInfo[]
  /**
   * The number of distinct ready endpoint addresses on this node, counted over all ports of the Service's
   * EndpointSlices. It is set only if the Service has a `healthCheckNodePort`, which reports this number.
   */
  readonly localReady?: number
  /** The hash that ends the names of the port's chains. */
  readonly hash: string
}

/** A Service port that can also name its endpoint chains. */
export interface PortWithChainNames extends PortView {
  /** Returns the names of the KUBE-SEP chains of these endpoints, in the same order. */
  endpointChainNames(endpoints: readonly EndpointInfo[]): readonly string[]
}

/** Generates rules that do not depend on any Service. */
export type StaticSection = (context: SectionContext) => readonly SharedChainRules[]

/** Generates a Service port's rules in the chains that all Services share. */
export type SharedChainSection = (port: PortView, context: SectionContext) => readonly SharedChainRules[]

/** Generates rules in a Service port's own chains, which are all in the nat table. */
export type PortChainSection = (port: PortWithChainNames, context: SectionContext) => readonly Chain[]

/** Returns a section result that adds the rules to the named chain. */
export function rulesInChain(table: TableName, name: string, ...rules: readonly Rule[]): readonly SharedChainRules[] {
  return [{ table, name, rules }]
}

/**
 * Returns a section result with one chain, or with none if there are no rules, so that empty chains are not created.
 */
export function chainUnlessEmpty(name: string, rules: readonly Rule[]): readonly Chain[] {
  return rules.length === 0 ? [] : [{ name, rules }]
}

/** Builds `-m comment --comment TEXT`. */
export function commentMatch(text: string): Match {
  return { kind: 'comment', text }
}

/** Builds `-d IP`. */
export function destinationMatch(ip: Ip): Match {
  return { kind: 'destination', cidr: hostPrefix(ip) }
}

/** Builds `-s IP`. */
export function sourceMatch(ip: Ip): Match {
  return { kind: 'source', cidr: hostPrefix(ip) }
}

/** Returns the /32 or /128 CIDR of an address. It is built directly, because BigInt masking per endpoint is slow. */
export function hostPrefix(ip: Ip): Cidr {
  const bits = familyBits(ip.family)
  return { family: ip.family, text: `${ip.text}/${bits}`, bits, address: ip, first: ip.value, last: ip.value }
}

/** Builds the matches `-p PROTOCOL` (`protocolMatch`) and `-m PROTOCOL [--dport PORT]` (`portMatch`). */
export function transportMatches(
  protocol: ServicePortInfo['protocol'],
  port?: number,
): { readonly protocolMatch: Match; readonly portMatch: Match } {
  const name = protocol.toLowerCase() as Transport
  const protocolMatch = protocolMatches[name]
  if (port === undefined) return matchesWithoutPort[name]
  return { protocolMatch, portMatch: { kind: 'ports', protocol: name, destination: { first: port, last: port } } }
}

type Transport = 'tcp' | 'udp' | 'sctp'

// Matches are immutable, so the rules of all endpoints share these.
const protocolMatches: { readonly [name in Transport]: Match } = {
  tcp: { kind: 'protocol', protocol: 'tcp' },
  udp: { kind: 'protocol', protocol: 'udp' },
  sctp: { kind: 'protocol', protocol: 'sctp' },
}

const matchesWithoutPort: {
  readonly [name in Transport]: { readonly protocolMatch: Match; readonly portMatch: Match }
} = {
  tcp: { protocolMatch: protocolMatches.tcp, portMatch: { kind: 'ports', protocol: 'tcp' } },
  udp: { protocolMatch: protocolMatches.udp, portMatch: { kind: 'ports', protocol: 'udp' } },
  sctp: { protocolMatch: protocolMatches.sctp, portMatch: { kind: 'ports', protocol: 'sctp' } },
}

/** Returns the port's Service, which a rule stores as its `origin`: the object that the rule was generated for. */
export function serviceRefOf(port: PortView): ObjectRef {
  return port.facts.service
}

/** The target `-j KUBE-MARK-MASQ`. */
export const jumpToMarkMasq: Target = { kind: 'jump', chain: chainNames.markMasq }
