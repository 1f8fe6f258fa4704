// Supports the proxy daemon's audit, which detects iptables rules that another process has changed. To bound its cost,
// the audit runs in turns that each check only a few chains, and successive turns cycle through all Services. This file
// selects those chains and compares them; the daemon reads them from the kernel.

import type { IpFamily } from '@kubewire/kube-model'
import type { Chain } from '../ruleset/chain.ts'
import { PartTable } from '../ruleset/part-table.ts'
import type { Ruleset } from '../ruleset/ruleset.ts'
import { parseSave } from '../text/parse-save.ts'
import { printSaveRule } from '../text/print-rule.ts'
import { isKubeletOnlyFirewall } from './diff-chain.ts'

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

/** With at most this many Services, the shared chains are checked in every turn. */
const smallClusterServices = 500

/**
 * Selects the chains for one turn of the audit: those of the next few Services. The chains that all Services share,
 * such as KUBE-SERVICES, are added when `startIndex` is 0, or in every turn in a small cluster.
 *
 * @param startIndex - the `next` of the previous turn, or 0 for the first
 * @param count - the approximate number of per-Service chains to return; a Service is never split
 */
export function auditTurn(installed: Ruleset, startIndex: number, count: number): AuditTurn {
  const due: AuditedChain[] = []
  const { filter, nat } = installed.tables
  // Only a table that was generated from Services (a `PartTable`) can be audited. Each of its `parts` is one Service,
  // and its "static" chains are the shared ones.
  if (!(nat instanceof PartTable) || !(filter instanceof PartTable)) return { due, next: 0 }
  if (startIndex === 0 || nat.parts.length <= smallClusterServices) {
    for (const chain of filter.generateStaticChains().values()) due.push({ table: 'filter', chain })
    for (const chain of nat.generateStaticChains().values()) due.push({ table: 'nat', chain })
  }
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
 * Describes how a chain differs from what was installed, or returns `undefined` if it is intact. Built-in chains may
 * also contain the rules of other programs.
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
  const listedRules = readListing(listing, table, chain.name, family)
  const missing = expectedRules.find((rule) => !listedRules.includes(rule))
  if (missing !== undefined) return `a rule is missing: ${missing}`
  // Other programs add rules to built-in chains, which are those with a policy. KUBE-FIREWALL is left to the kubelet if
  // the proxy has no rules in it.
  if (chain.policy !== undefined || isKubeletOnlyFirewall(chain)) return undefined
  const unexpectedRule = listedRules.find((rule) => !expectedRules.includes(rule))
  if (unexpectedRule !== undefined) return `unexpected rule: ${unexpectedRule}`
  if (listedRules.length !== expectedRules.length) return 'a rule is duplicated'
  // Incremental updates insert rules at the head of shared chains such as KUBE-SERVICES, so order is checked only in
  // per-Service chains.
  if (!perServiceChainPattern.test(chain.name)) return undefined
  return listedRules.every((rule, i) => rule === expectedRules[i]) ? undefined : 'the rules are out of order'
}

const perServiceChainPattern = /^KUBE-(?:SVC|SVL|EXT|FW|SEP)-/

/** Returns the rules of an `iptables -S` listing as `printSaveRule` prints them, so that they compare as text. */
function readListing(
  listing: string,
  table: AuditedChain['table'],
  chain: string,
  family: IpFamily,
): readonly string[] {
  const rules = listing.split('\n').filter((line) => line.startsWith('-A '))
  // The parser reads iptables-save text, so wrap the rules in that format, where `:NAME - [0:0]` declares a chain.
  // Declare the jump targets, because the parser treats an undeclared target as an extension and not as a chain.
  const targets = rules.flatMap((rule) => / -[jg] (KUBE-\S+)/.exec(rule)?.[1] ?? [])
  const declarations = [...new Set([chain, ...targets])].map((name) => `:${name} - [0:0]\n`)
  const text = `*${table}\n${declarations.join('')}${rules.map((rule) => `${rule}\n`).join('')}COMMIT\n`
  const { value } = parseSave(text, { family })
  return (value.tables[table]?.get(chain)?.rules ?? []).map((rule) => printSaveRule(rule, family))
}
