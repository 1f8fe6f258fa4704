// Parses `iptables-save` output or iptables-restore input into a ruleset, so that a node's rules can be compared,
// checked or simulated. Unsupported matches and targets keep their arguments, uninterpreted. An invalid line in a known
// table is skipped and reported as a problem.

import { type IpFamily, type Problem, quoteFound, type WithProblems, withProblems } from '@kubewire/kube-model'
import type { Chain, Policy } from '../ruleset/chain.ts'
import type { Rule } from '../ruleset/rule.ts'
import { type Ruleset, type TableName, tableNames } from '../ruleset/ruleset.ts'
import { splitWords } from '../words.ts'
import { parseRuleArguments } from './parse-rule.ts'

/** Options of `parseSave`. */
export interface ParseSaveOptions {
  /** The IP family, which iptables-save output does not state. The default is 4. */
  readonly family?: IpFamily
  /** The file name to show in problems. The default is `iptables-save`. */
  readonly fileName?: string
}

/** A chain whose rules are still being read. */
interface ChainDraft {
  readonly policy: Policy | undefined
  readonly rules: Rule[]
}

/**
 * Parses the output of iptables-save, with or without counters, or input for iptables-restore.
 *
 * @returns the ruleset, with the problems `IPT_SAVE_LINE` (invalid line) and `IPT_SAVE_TABLE` (unknown table)
 * @example
 * parseSave('*nat\n:PREROUTING ACCEPT [0:0]\nCOMMIT\n').value.tables.nat?.get('PREROUTING')?.policy // 'ACCEPT'
 */
export function parseSave(text: string, options: ParseSaveOptions = {}): WithProblems<Ruleset> {
  const { family = 4, fileName = 'iptables-save' } = options
  const problems: Problem[] = []
  const tables: { [name in TableName]?: Map<string, ChainDraft> } = {}
  // The chains of the current table. Before the first table and in an unknown one, lines are skipped silently.
  let chains: Map<string, ChainDraft> | undefined
  const lines = text.split('\n').map((line) => line.trim())
  const declaredChainNames = collectChainNames(lines)
  lines.forEach((line, i) => {
    const report = (code: string, message: string, fallback: string): void => {
      const object = { kind: 'File', name: fileName }
      problems.push({
        code,
        severity: 'error',
        object,
        path: '',
        message,
        fallback,
        position: { file: fileName, line: i + 1 },
      })
    }
    if (line === '' || line.startsWith('#') || line === 'COMMIT') return
    if (line.startsWith('*')) {
      const name = line.slice(1).trim() as TableName
      chains = tableNames.includes(name) ? (tables[name] ?? new Map<string, ChainDraft>()) : undefined
      if (chains !== undefined) tables[name] = chains
      else report('IPT_SAVE_TABLE', `expected a table name, found ${quoteFound(line)}`, 'this table is skipped')
      return
    }
    if (chains !== undefined && !readLine(line, chains, declaredChainNames))
      report('IPT_SAVE_LINE', `expected a chain or a rule, found ${quoteFound(line)}`, 'this line is skipped')
  })
  return withProblems({ family, tables: finishTables(tables) }, problems)
}

// Collects the chain names of all tables, which tell whether `-j NAME` is a jump to a chain or another target. This is
// a separate pass, because a rule may jump to a chain that is declared later in the text.
function collectChainNames(lines: readonly string[]): ReadonlySet<string> {
  const names = lines.flatMap((line) => /^(?::|-N )(\S+)/.exec(line)?.[1] ?? [])
  return new Set(names)
}

/** Applies one line to the table's chains. Returns false if the line is invalid. */
function readLine(line: string, chains: Map<string, ChainDraft>, declaredChainNames: ReadonlySet<string>): boolean {
  if (line.startsWith(':')) return readDeclaration(line, chains)
  // `iptables-save -c` puts the counters, `[PACKETS:BYTES]`, before each rule.
  const args = splitWords(line.replace(/^\[[0-9]+:[0-9]+\] /, ''))
  const [command, name = ''] = args
  // These commands are accepted, but do not create, flush or delete a chain in the result.
  if (command === '-X' || command === '-F' || command === '-N') return name !== ''
  if (command !== '-A' && command !== '-I') return false
  if (!isValidName(name) || !hasValidNames(args)) return false
  const chain = chains.get(name) ?? { policy: undefined, rules: [] }
  if (!chains.has(name)) chains.set(name, chain)
  // `-I CHAIN [POSITION] …` inserts at a 1-based position, or at the head of the chain if none is given.
  const hasPosition = command === '-I' && /^[1-9]\d*$/.test(args[2] ?? '')
  const rule = parseRuleArguments(args.slice(hasPosition ? 3 : 2), (target) => declaredChainNames.has(target))
  if (command === '-A') chain.rules.push(rule)
  else chain.rules.splice(hasPosition ? Number(args[2]) - 1 : 0, 0, rule)
  return true
}

/** Reads `:NAME POLICY [PACKETS:BYTES]`, which declares a chain. The policy is `-` unless the chain is built in. */
function readDeclaration(line: string, chains: Map<string, ChainDraft>): boolean {
  const [name = '', policy = ''] = line.slice(1).split(' ')
  if (!isValidName(name)) return false
  chains.set(name, { policy: policy === 'ACCEPT' || policy === 'DROP' ? policy : undefined, rules: [] })
  return true
}

// iptables never quotes the name of a chain, module or target. So a name is valid only if it has no whitespace, quotes,
// backslashes or control characters.
function isValidName(arg: string): boolean {
  return /^[^\s"'\\\p{Cc}]+$/u.test(arg)
}

/** Reports whether every `-m`, `-j` and `-g` is followed by a valid name. */
function hasValidNames(args: readonly string[]): boolean {
  for (let i = 0; i < args.length; i++) {
    const takesName = args[i] === '-m' || args[i] === '-j' || args[i] === '-g'
    if (takesName && !isValidName(args[i + 1] ?? '')) return false
  }
  return true
}

function finishTables(tables: { readonly [name in TableName]?: Map<string, ChainDraft> }): Ruleset['tables'] {
  const entries = Object.entries(tables).map(([table, drafts]) => [table, finishChains(drafts)])
  return Object.fromEntries(entries) as Ruleset['tables']
}

function finishChains(drafts: ReadonlyMap<string, ChainDraft>): ReadonlyMap<string, Chain> {
  const chains = new Map<string, Chain>()
  for (const [name, { policy, rules }] of drafts)
    chains.set(name, policy === undefined ? { name, rules } : { name, rules, policy })
  return chains
}
