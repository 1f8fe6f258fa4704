// Prints nftables rules, elements and set types. A rule has two forms, because nft 1.0.6 cannot read all of its own
// output. The `load` form is input for `nft -f`. The `list` form is what `nft -s -y list` prints, and serves to compare
// generated rules with those in the kernel.

import { type Cidr, joinHostPort } from '@kubewire/kube-model'
import { isEndpointMap, type NftSetOrMap, type NftSetOrMapElement } from './changes.ts'
import { printListedRanges } from './list-ranges.ts'
import type { NftCondition, NftRule, NftStatement, NftTable, NftVerdict, PacketField } from './table.ts'

/** `list` is the syntax that `nft list` prints, and `load` the syntax for `nft -f`. */
export type NftRuleSyntax = 'list' | 'load'

/** Prints a rule as one line. */
export function printNftRule(rule: NftRule, family: NftTable['family'], form: NftRuleSyntax): string {
  const tokens = [
    ...rule.when.map((condition) => printCondition(condition, family, form)),
    printStatement(rule.action, family, form),
  ]
  if (rule.comment !== undefined) tokens.push(`comment ${quoted(rule.comment)}`)
  return tokens.join(' ')
}

/**
 * Prints an element as `KEY`, `KEY : ADDRESS . PORT` or `KEY [comment "…"] : VERDICT`. Comments are truncated to 128
 * characters, because the kernel's limit is 128 bytes.
 */
export function printNftElement(element: NftSetOrMapElement): string {
  if (typeof element === 'string') return element
  if ('address' in element) return `${element.key} : ${element.address} . ${element.port}`
  const { key, verdict, comment } = element
  const note = comment === undefined ? '' : ` comment ${quoted(comment.slice(0, 128))}`
  return `${key}${note} : ${printVerdict(verdict)}`
}

/**
 * Prints packet fields as a key expression, such as `ip daddr . meta l4proto . th dport`. `transportHeader` is a
 * protocol such as `tcp`, or `th`, which is nft's name for the header of any transport protocol.
 */
function printFields(fields: readonly PacketField[], family: NftTable['family'], transportHeader = 'th'): string {
  const ip = family === 4 ? 'ip' : 'ip6'
  const names = {
    saddr: `${ip} saddr`,
    daddr: `${ip} daddr`,
    l4proto: 'meta l4proto',
    dport: `${transportHeader} dport`,
  }
  return fields.map((field) => names[field]).join(' . ')
}

/**
 * Prints the type in the definition of a set or map, without the keyword `type` or `typeof`.
 *
 * Sets and verdict maps get data types. An endpoint map is keyed by packet fields and a random number, and gives an
 * endpoint's address and port. nft has no name for that number's type, so such a map gets expressions for `typeof`.
 */
export function printSetOrMapType(container: NftSetOrMap, family: NftTable['family']): string {
  if (!isEndpointMap(container))
    return `${printTypes(container.fields, family)}${container.kind === 'map' ? ' : verdict' : ''}`
  const key = printFields(container.fields, family, container.protocol)
  const endpoint = printFields(['daddr', 'dport'], family, container.protocol)
  // `mod 2` is arbitrary, since only the expression's type matters.
  return `${key} . numgen random mod 2 : ${endpoint}`
}

/** Prints the data types of fields, such as `ipv4_addr . inet_proto . inet_service`. */
function printTypes(fields: readonly PacketField[], family: NftTable['family']): string {
  const address = family === 4 ? 'ipv4_addr' : 'ipv6_addr'
  const types = { saddr: address, daddr: address, l4proto: 'inet_proto', dport: 'inet_service' }
  return fields.map((field) => types[field]).join(' . ')
}

function printCondition(condition: NftCondition, family: NftTable['family'], form: NftRuleSyntax): string {
  const not = (isNegated: boolean | undefined): string => (isNegated ? '!= ' : '')
  switch (condition.kind) {
    case 'new-connection':
      return 'ct state new'
    // DNAT has been applied to the connection.
    case 'translated':
      return 'ct status dnat'
    case 'address':
      return `${printFields([condition.field], family)} ${not(condition.isNegated)}${printCidr(condition.cidr)}`
    case 'source-not-among': {
      const ranges = form === 'list' ? printListedRanges(condition.cidrs) : printLoadableRanges(condition.cidrs)
      return `${printFields(['saddr'], family)} != ${ranges}`
    }
    case 'in-set':
      return `${printFields(condition.fields, family)} @${condition.set}`
    // Unlike `source-not-among`, this looks up a named set, whose elements are `address . port . allowed source range`.
    case 'source-not-in':
      return `${printFields(['daddr', 'dport', 'saddr'], family, condition.protocol)} != @${condition.set}`
    case 'local-address':
      return `fib ${condition.field} type local`
    case 'in-interface':
      return `iifname ${not(condition.isNegated)}${quoted(condition.name)}`
    case 'marked':
      return `meta mark & ${hex(condition.mark)} != 0x00000000`
    case 'protocol':
      return `meta l4proto ${condition.protocol}`
  }
}

function printStatement(statement: NftStatement, family: NftTable['family'], form: NftRuleSyntax): string {
  switch (statement.kind) {
    case 'verdict':
      return printVerdict(statement.verdict)
    case 'reject':
      return 'reject'
    case 'vmap':
      return `${printFields(statement.fields, family)} vmap @${statement.map}`
    // Goes to a random chain.
    case 'pick': {
      const chains = statement.chains.map((chain, i) => `${i} : goto ${chain}`)
      return `numgen random mod ${chains.length} vmap { ${chains.join(', ')} }`
    }
    // DNATs to one of the endpoints listed in the rule, at random if there are several.
    case 'translate': {
      const [only, ...others] = statement.to
      if (only !== undefined && others.length === 0) return `dnat to ${joinHostPort(only.address, only.port)}`
      const targets = statement.to.map(({ address, port }, i) => `${i} : ${address} . ${port}`)
      return `${printDnat(family, form)} numgen random mod ${targets.length} map { ${targets.join(', ')} }`
    }
    // DNATs to the endpoint that a named map stores under a random number below `slots`.
    case 'draw': {
      const key = printFields(statement.fields, family, statement.protocol)
      return `${printDnat(family, form)} ${key} . numgen random mod ${statement.slots} map @${statement.map}`
    }
    case 'mark':
      return `meta mark set meta mark | ${hex(statement.mark)}`
    case 'masquerade': {
      // `clears` has the bits to remove from the packet mark first. XOR does that provided that they are set.
      const clear = statement.clears === undefined ? '' : `meta mark set meta mark ^ ${hex(statement.clears)} `
      return `${clear}masquerade fully-random`
    }
    // Adds the client's address to a set, for session affinity.
    case 'remember':
      return `update @${statement.set} { ${printFields(['saddr'], family)} }`
  }
}

function printDnat(family: NftTable['family'], form: NftRuleSyntax): string {
  return `dnat ${family === 4 ? 'ip' : 'ip6'} ${form === 'list' ? 'to' : 'addr . port to'}`
}

function printVerdict(verdict: NftVerdict): string {
  return verdict.kind === 'drop' ? 'drop' : `${verdict.kind} ${verdict.chain}`
}

// Prints CIDRs as an anonymous set in the `load` form. Even a single address keeps its /32 or /128. Otherwise nft would
// create a set of plain addresses instead of an interval set, and nothing may overlap in such a set.
function printLoadableRanges(cidrs: readonly Cidr[]): string {
  return `{ ${cidrs.map((cidr) => cidr.text).join(', ')} }`
}

/** Prints a CIDR, or only its address if it is a /32 or /128. */
function printCidr(cidr: { readonly family: 4 | 6; readonly bits: number; readonly text: string }): string {
  return cidr.bits === (cidr.family === 4 ? 32 : 128) ? cidr.text.slice(0, cidr.text.indexOf('/')) : cidr.text
}

function hex(value: number): string {
  return `0x${(value >>> 0).toString(16).padStart(8, '0')}`
}

/** Quotes a string. nft has no escape sequences, so quotes, backslashes and control characters become spaces. */
function quoted(text: string): string {
  return `"${text.replaceAll(/["\\\u0000-\u001f]/g, ' ')}"`
}
