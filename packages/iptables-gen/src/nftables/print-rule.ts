// Prints nftables rules, elements and set types. The planner uses the `load` form, which `nft -f` reads, and
// comparisons use the `list` form, which `nft -s -y list` prints. The two differ because nft 1.0.6 cannot read all of
// its own output.

import { type Cidr, joinHostPort } from '@kubewire/kube-model'
import { type AnyElement, isEndpointMap, type NftContainer } from './changes.ts'
import { listRanges } from './list-ranges.ts'
import type { NftCondition, NftRule, NftStatement, NftTable, NftVerdict, PacketField } from './table.ts'

/** `list` is the syntax that `nft list` prints, and `load` the syntax for `nft -f`. */
export type NftForm = 'list' | 'load'

/** Prints a rule as one line. */
export function printNftRule(rule: NftRule, family: NftTable['family'], form: NftForm): string {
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
export function printNftElement(element: AnyElement): string {
  if (typeof element === 'string') return element
  if ('address' in element) return `${element.key} : ${element.address} . ${element.port}`
  const { key, verdict, comment } = element
  const note = comment === undefined ? '' : ` comment ${quoted(comment.slice(0, 128))}`
  return `${key}${note} : ${printVerdict(verdict)}`
}

/** Prints packet fields as a key expression, such as `ip daddr . meta l4proto . th dport`. */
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
 * Prints the type in a set or map definition. An endpoint map leads from packet fields and a random slot number to an
 * endpoint. It is declared with `typeof` and expressions, because nft has no name for the type of that number.
 */
export function printContainerType(container: NftContainer, family: NftTable['family']): string {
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

function printCondition(condition: NftCondition, family: NftTable['family'], form: NftForm): string {
  const not = (isNegated: boolean | undefined): string => (isNegated ? '!= ' : '')
  switch (condition.kind) {
    case 'new-connection':
      return 'ct state new'
    case 'translated':
      return 'ct status dnat'
    case 'address':
      return `${printFields([condition.field], family)} ${not(condition.isNegated)}${printCidr(condition.cidr)}`
    case 'source-not-among': {
      const ranges = form === 'list' ? listRanges(condition.cidrs) : loadRanges(condition.cidrs)
      return `${printFields(['saddr'], family)} != ${ranges}`
    }
    case 'in-set':
      return `${printFields(condition.fields, family)} @${condition.set}`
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

function printStatement(statement: NftStatement, family: NftTable['family'], form: NftForm): string {
  switch (statement.kind) {
    case 'verdict':
      return printVerdict(statement.verdict)
    case 'reject':
      return 'reject'
    case 'vmap':
      return `${printFields(statement.fields, family)} vmap @${statement.map}`
    case 'pick': {
      const chains = statement.chains.map((chain, i) => `${i} : goto ${chain}`)
      return `numgen random mod ${chains.length} vmap { ${chains.join(', ')} }`
    }
    case 'translate': {
      const [only, ...others] = statement.to
      if (only !== undefined && others.length === 0) return `dnat to ${joinHostPort(only.address, only.port)}`
      const targets = statement.to.map(({ address, port }, i) => `${i} : ${address} . ${port}`)
      return `${printDnat(family, form)} numgen random mod ${targets.length} map { ${targets.join(', ')} }`
    }
    // DNAT to a random endpoint from a named map. `translate` has its endpoints in the rule instead.
    case 'draw': {
      const key = printFields(statement.fields, family, statement.protocol)
      return `${printDnat(family, form)} ${key} . numgen random mod ${statement.slots} map @${statement.map}`
    }
    case 'mark':
      return `meta mark set meta mark | ${hex(statement.mark)}`
    case 'masquerade': {
      const clear = statement.clears === undefined ? '' : `meta mark set meta mark ^ ${hex(statement.clears)} `
      return `${clear}masquerade fully-random`
    }
    // Adds the client's address to a set, for session affinity.
    case 'remember':
      return `update @${statement.set} { ${printFields(['saddr'], family)} }`
  }
}

function printDnat(family: NftTable['family'], form: NftForm): string {
  return `dnat ${family === 4 ? 'ip' : 'ip6'} ${form === 'list' ? 'to' : 'addr . port to'}`
}

function printVerdict(verdict: NftVerdict): string {
  return verdict.kind === 'drop' ? 'drop' : `${verdict.kind} ${verdict.chain}`
}

// Every element keeps its prefix length. Otherwise nft would create a set of plain addresses, in which nothing may
// overlap.
function loadRanges(cidrs: readonly Cidr[]): string {
  return `{ ${cidrs.map((cidr) => cidr.text).join(', ')} }`
}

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
