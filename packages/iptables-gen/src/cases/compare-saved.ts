// Compares the iptables rules that a test scenario expects with those that a proxy installed, in iptables-save form.
// Rule order matters, except in the `dispatchChains`, where only the jumps to KUBE-NODEPORTS must come last.

import { parseSave } from '../text/parse-save.ts'
import { printSave } from '../text/print-restore.ts'

/** The `-A` lines of iptables-save output, by table and chain. */
export type SavedTables = ReadonlyMap<string, ReadonlyMap<string, readonly string[]>>

/** The chains that hold rules of many Services, in no guaranteed order. Each entry is `TABLE CHAIN`. */
const dispatchChains = new Set([
  'nat KUBE-SERVICES',
  'nat KUBE-NODEPORTS',
  'filter KUBE-SERVICES',
  'filter KUBE-EXTERNAL-SERVICES',
  'filter KUBE-NODEPORTS',
  'filter KUBE-PROXY-FIREWALL',
])

/** Groups the rule lines of iptables-save output by table and chain, dropping packet counters. */
export function readSaved(text: string): SavedTables {
  const tables = new Map<string, Map<string, string[]>>()
  let chains = new Map<string, string[]>()
  // `*TABLE` starts a table, `:CHAIN POLICY` declares a chain, and `-A CHAIN` is a rule.
  for (const raw of text.split('\n')) {
    const line = raw.replace(/^\[\d+:\d+\] /, '').trimEnd()
    if (line.startsWith('*')) {
      chains = tables.get(line.slice(1)) ?? new Map()
      tables.set(line.slice(1), chains)
    } else if (line.startsWith(':')) {
      const name = line.slice(1, line.indexOf(' '))
      if (!chains.has(name)) chains.set(name, [])
    } else if (line.startsWith('-A ')) {
      const name = line.split(' ')[1] ?? ''
      const rules = chains.get(name) ?? []
      chains.set(name, rules)
      rules.push(line)
    }
  }
  return tables
}

/** Converts iptables-restore input to the text that iptables-save would print after loading it. */
export function toSaveForm(restoreText: string, family: 4 | 6): string {
  return printSave(parseSave(restoreText, { family }).value)
}

/** Converts one rule from iptables-restore form to the form that iptables-save prints. */
export function ruleToSaveForm(table: string, line: string, family: 4 | 6): string {
  // Wrap the rule, which is `-A CHAIN …`, in a minimal ruleset that declares its chain and its jump targets.
  const ownChain = line.split(' ')[1] ?? ''
  const targetChains = [...line.matchAll(/-j (KUBE-[A-Z0-9-]+)/g)].map((match) => match[1] ?? '')
  const declarations = [...new Set([ownChain, ...targetChains])].map((name) => `:${name} - [0:0]\n`).join('')
  const saved = toSaveForm(`*${table}\n${declarations}${line}\nCOMMIT\n`, family)
  return saved.split('\n').find((savedLine) => savedLine.startsWith('-A ')) ?? line
}

/**
 * Describes how a chain differs from its expected rules, or returns `undefined` if they match. Pass `undefined` for a
 * chain that does not exist.
 */
export function chainDifference(
  table: string,
  chain: string,
  expected: readonly string[] | undefined,
  found: readonly string[] | undefined,
): string | undefined {
  if (expected === undefined || found === undefined) {
    if (expected === found) return undefined
    return expected === undefined ? `${table} ${chain} should not exist` : `${table} ${chain} does not exist`
  }
  if (chain === 'KUBE-SERVICES' && !hasNodePortJumpsLast(found))
    return `${table} ${chain}: the node-port jump is not last`
  const isUnordered = dispatchChains.has(`${table} ${chain}`)
  const expectedRules = isUnordered ? sortDispatchRules(expected) : expected
  const foundRules = isUnordered ? sortDispatchRules(found) : found
  if (expectedRules.length === foundRules.length && expectedRules.every((rule, i) => rule === foundRules[i]))
    return undefined
  const missing = expectedRules.filter((rule) => !foundRules.includes(rule))
  const extra = foundRules.filter((rule) => !expectedRules.includes(rule))
  const lines = [...missing.map((rule) => `- ${rule}`), ...extra.map((rule) => `+ ${rule}`)]
  // If no rule is missing or extra, only the order (or a repetition) differs, so print the installed rules.
  const details = lines.length > 0 ? lines : ['order', ...foundRules]
  return `${table} ${chain} differs:\n${details.join('\n')}`
}

// kube-proxy puts this text in the comment of its jumps to KUBE-NODEPORTS.
function isNodePortJump(rule: string): boolean {
  return rule.includes('this must be the last rule')
}

function hasNodePortJumpsLast(rules: readonly string[]): boolean {
  const firstJump = rules.findIndex(isNodePortJump)
  return firstJump < 0 || rules.slice(firstJump).every(isNodePortJump)
}

/** Returns the other rules, the separator line `(then)`, and the NodePort jumps, with each group sorted. */
function sortDispatchRules(rules: readonly string[]): readonly string[] {
  const others = rules.filter((rule) => !isNodePortJump(rule))
  return [...others.sort(), '(then)', ...rules.filter(isNodePortJump).sort()]
}

/**
 * Reports whether an installed chain is one that a scenario lists in its expected rules. Those are the KUBE-* chains,
 * and any other chain that has rules. The kubelet's chains are left out, and so is KUBE-PROXY-CANARY, an empty chain
 * with which kube-proxy detects that the tables were flushed.
 */
export function isListedChain(name: string, rules: readonly string[]): boolean {
  if (name === 'KUBE-PROXY-CANARY' || name.startsWith('KUBE-KUBELET-') || name === 'KUBE-IPTABLES-HINT') return false
  return name.startsWith('KUBE-') || rules.length > 0
}
