// Supports the proxy daemon's audit, which detects iptables rules that another process has changed. To bound its cost,
// the audit runs in turns that each check only a few chains, and successive turns cycle through all Services. This file
// selects those chains and compares them; the daemon reads them from the kernel.

import type { IpFamily } from '@kubewire/kube-model'
import { chainNames, isDispatchChain } from '../proxy/chain-names.ts'
import type { Chain } from '../ruleset/chain.ts'
import { PartTable } from '../ruleset/part-table.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { parseSave } from '../text/parse-save.ts'
import { printSaveRule } from '../text/print-rule.ts'

/** A chain to audit, with the rules that it should have. */
export interface AuditedChain {
  readonly table: 'filter' | 'nat'
  readonly chain: Chain
}

/** The chains to check in one turn of the audit, and where the next turn starts. */
export interface AuditTurn {
  readonly due: readonly AuditedChain[]
  /** The index of the Service at which the next turn starts, or 0 after the last Service. */
  readonly next: number
}

/**
 * Selects the chains for one turn of the audit: those of the next few Services. The chains that all Services share,
 * such as KUBE-SERVICES, are added when `startIndex` is 0, or in every turn with at most 500 Services.
 *
 * @param startIndex - the `next` of the previous turn, or 0 for the first
 * @param count - the approximate number of per-Service chains to return; a Service is never split
 */
export function auditTurn(installed: Ruleset, startIndex: number, count: number): AuditTurn {
  const { nat } = installed.tables
  const isSmall = nat instanceof PartTable && nat.parts.length <= 500
  return startIndex === 0 || isSmall
    ? planAuditTurn(installed, startIndex, count)
    : selectServiceChains(installed, startIndex, count)
}

/** Like `auditTurn`, but every turn starts with the shared chains and jumps, whatever the cluster's size. */
export function planAuditTurn(installed: Ruleset, startIndex: number, count: number): AuditTurn {
  const { filter, nat } = installed.tables
  // Only a table that was generated from Services (a `PartTable`) can be audited. Each of its `parts` is one Service,
  // and its "static" chains are the shared ones.
  if (!(nat instanceof PartTable) || !(filter instanceof PartTable)) return { due: [], next: 0 }
  const shared: AuditedChain[] = []
  for (const chain of filter.generateStaticChains().values()) shared.push({ table: 'filter', chain })
  for (const chain of nat.generateStaticChains().values()) shared.push({ table: 'nat', chain })
  const { due, next } = selectServiceChains(installed, startIndex, count)
  return { due: [...shared, ...due], next }
}

function selectServiceChains({ tables: { filter, nat } }: Ruleset, startIndex: number, count: number): AuditTurn {
  const due: AuditedChain[] = []
  if (!(nat instanceof PartTable) || !(filter instanceof PartTable)) return { due, next: 0 }
  let next = startIndex
  let remaining = count
  for (; next < nat.parts.length && remaining > 0; next++) {
    const part = nat.parts[next]
    if (part === undefined) break
    for (const chain of nat.generateOwnChains(part)) {
      due.push({ table: 'nat', chain })
      remaining -= 1
    }
  }
  return { due, next: next < nat.parts.length ? next : 0 }
}

/**
 * Describes how a chain differs from what was installed, or returns `undefined` if it is intact. Built-in chains and
 * KUBE-FIREWALL may also contain the rules of other programs.
 *
 * @param listing - the output of `iptables -S CHAIN`, or `undefined` if the chain does not exist
 */
export function auditChain(
  { table, chain }: AuditedChain,
  listing: string | undefined,
  family: IpFamily,
): string | undefined {
  if (listing === undefined) return 'the chain is missing'
  const expectedRules = chain.rules.map((rule) => printSaveRule(rule, family))
  const expected = new Set(expectedRules)
  const lines = listing.split('\n').filter((line) => line.startsWith('-A '))
  const prefix = `-A ${chain.name} `
  // Parsing a large chain is slow, and is needed only if iptables spells a rule differently.
  const isVerbatim = lines.every((line) => line.startsWith(prefix) && expected.has(line.slice(prefix.length)))
  const listedRules = isVerbatim
    ? lines.map((line) => line.slice(prefix.length))
    : normalizeRules(lines, table, chain.name, family)
  const listed = new Set(listedRules)
  const missing = expectedRules.find((rule) => !listed.has(rule))
  if (missing !== undefined) return `a rule is missing: ${missing}`
  if (allowsForeignRules(chain)) return undefined
  const unexpectedRule = listedRules.find((rule) => !expected.has(rule))
  if (unexpectedRule !== undefined) return `unexpected rule: ${unexpectedRule}`
  if (listedRules.length !== expectedRules.length) return 'a rule is duplicated'
  // Incremental updates insert rules at the head of chains such as KUBE-SERVICES.
  if (isDispatchChain(table, chain.name)) return undefined
  return listedRules.every((rule, i) => rule === expectedRules[i]) ? undefined : 'the rules are out of order'
}

/** Reports whether other programs may add rules: to a built-in chain, which has a policy, or to the kubelet's. */
export function allowsForeignRules({ name, policy }: Chain): boolean {
  return policy !== undefined || name === chainNames.firewall
}

/** Returns the lines of each named chain that exists in the iptables-save output of one table, for `auditChain`. */
export function extractChainListings(saved: string, names: readonly string[]): ReadonlyMap<string, string> {
  // The proxy's chain names have no characters that are special in a pattern.
  const pattern = new RegExp(`\\n((?::|-A )(${names.join('|')})(?!\\S).*)`, 'g')
  const listings = new Map<string, string>()
  for (const [, line, name = ''] of saved.matchAll(pattern)) listings.set(name, `${listings.get(name) ?? ''}${line}\n`)
  return listings
}

/** Returns the rules of `-A` lines as `printSaveRule` prints them, so that they compare as text. */
function normalizeRules(
  rules: readonly string[],
  table: AuditedChain['table'],
  chain: string,
  family: IpFamily,
): readonly string[] {
  // The parser reads iptables-save text, so wrap the rules in that format, where `:NAME - [0:0]` declares a chain.
  // Declare the jump targets, because the parser treats an undeclared target as an extension and not as a chain.
  const targets = rules.flatMap((rule) => / -[jg] (KUBE-\S+)/.exec(rule)?.[1] ?? [])
  const declarations = [...new Set([chain, ...targets])].map((name) => `:${name} - [0:0]\n`)
  const text = `*${table}\n${declarations.join('')}${rules.map((rule) => `${rule}\n`).join('')}COMMIT\n`
  const { value } = parseSave(text, { family })
  return (value.tables[table]?.get(chain)?.rules ?? []).map((rule) => printSaveRule(rule, family))
}
