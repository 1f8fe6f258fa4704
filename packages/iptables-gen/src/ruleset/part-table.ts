// `PartTable`, the lazy representation of an iptables table that the ruleset builder produces. It consists of the
// static chains, such as KUBE-SERVICES, which exist without any Service, and a sorted list of "parts", one for each
// Service. A part has chains of its own, such as KUBE-SVC-…, and adds rules to the static chains.
//
// A part's rules are generated on demand and normally not stored, so 160,000 rules take no more memory than the Service
// data behind them. Two tables can be compared part by part, without generating the rules of unchanged Services. The
// class implements `ReadonlyMap`, so other code can treat it as an ordinary table.

import { compareText } from '@kubewire/kube-model'
import { memoizeByIdentity } from '@kubewire/kube-model/internal'
import type { Chain, Policy } from './chain.ts'
import type { Rule } from './rule.ts'

/**
 * An immutable value that contributes rules to a table, in practice a Service. The same object always gives the same
 * rules.
 */
export interface TablePart {
  /** Identifies the part. Parts, and so their rules, are sorted by this key. */
  readonly key: string
}

/** Generates the rules of a part. */
export interface PartGenerator<P extends TablePart> {
  /** Returns the chains that belong to the part alone. */
  generateOwnChains(part: P): readonly Chain[]
  /** Returns the rules that the part adds to the static chains, in order. A chain may appear more than once. */
  generateSharedRules(part: P): readonly Chain[]
  /**
   * Estimates the number of rules in the part's own chains, without generating them. It is 0 only if there are none.
   */
  estimateOwnRuleCount(part: P): number
}

/** A static chain. The rules that parts add to it go between `leadingRules` and `trailingRules`. */
export interface StaticChain {
  readonly name: string
  /** Present only on iptables' built-in chains, such as PREROUTING, so the code uses it to recognize them. */
  readonly policy?: Policy
  readonly leadingRules: readonly Rule[]
  readonly trailingRules: readonly Rule[]
}

/** The static chains of a table, which exist regardless of its parts, by name. */
export type StaticChains = ReadonlyMap<string, StaticChain>

/** A part that differs between two tables. `before` is absent if it was added, and `after` if it was removed. */
export interface PartChange<P extends TablePart> {
  readonly before?: P
  readonly after?: P
}

/**
 * Returns a symbol that is always the same for one array of parts. A table stores it to recognize its predecessor's
 * array without keeping that array in memory. A WeakRef would not do: it keeps its target alive until the running
 * synchronous code has finished, and that code may create thousands of tables.
 */
const identityTokenOf = memoizeByIdentity((_: readonly TablePart[]) => Symbol())

/** An immutable map from chain name to chain, generated from the static chains and the parts. */
export class PartTable<P extends TablePart = TablePart> implements ReadonlyMap<string, Chain> {
  readonly generator: PartGenerator<P>
  readonly staticChains: StaticChains
  readonly parts: readonly P[]
  // The next three fields cache rule counts. Generating a chain records its count as a side effect, so that counting
  // need not generate the chain again.
  /** The number of rules in each part's own chains. Tables that `withChanges` derives from this one share the map. */
  #ownRuleCounts = new WeakMap<P, number>()
  /** The number of rules in each static chain. */
  readonly #staticRuleCounts = new Map<string, number>()
  /** The total, once `ruleCount` or `withChanges` has computed it. */
  #ruleCount: number | undefined
  #chains: ReadonlyMap<string, Chain> | undefined
  /** Set by `withChanges`: the changes from the previous table, and the identity token of that table's parts. */
  #sincePrevious: { readonly partsToken: symbol; readonly changes: readonly PartChange<P>[] } | undefined

  constructor(generator: PartGenerator<P>, staticChains: StaticChains, parts: readonly P[]) {
    this.generator = generator
    this.staticChains = staticChains
    this.parts = parts
  }

  /**
   * Returns a new table with the given static chains and parts, in time proportional to `changes`. The caller must pass
   * as `changes` the complete difference between this table's parts and the new ones.
   */
  withChanges(staticChains: StaticChains, parts: readonly P[], changes: readonly PartChange<P>[]): PartTable<P> {
    const next = new PartTable(this.generator, staticChains, parts)
    next.#ownRuleCounts = this.#ownRuleCounts
    next.#sincePrevious = { partsToken: identityTokenOf(this.parts), changes }
    // If this table's rules have been counted, derive the new count from the changes. Otherwise count on demand.
    if (this.#ruleCount === undefined) return next
    let count = this.#ruleCount + countStaticRules(staticChains) - countStaticRules(this.staticChains)
    for (const change of changes) {
      if (change.after !== undefined) count += this.#countPartRules(change.after)
      if (change.before !== undefined) count -= this.#countPartRules(change.before)
    }
    next.#ruleCount = count
    return next
  }

  /** Returns the parts that were added, removed or replaced since `before`, comparing by identity. */
  changesSince(before: PartTable<P>): readonly PartChange<P>[] {
    if (before.parts === this.parts) return []
    return this.#sincePrevious?.partsToken === identityTokenOf(before.parts)
      ? this.#sincePrevious.changes
      : diffParts(before.parts, this.parts)
  }

  /** The number of rules outside the built-in chains. */
  get ruleCount(): number {
    if (this.#ruleCount !== undefined) return this.#ruleCount
    const names = [...this.staticChains.values()].filter(({ policy }) => policy === undefined).map(({ name }) => name)
    const uncountedChains = new Set(names.filter((name) => !this.#staticRuleCounts.has(name)))
    // Called for its side effect: generating the chains records their rule counts.
    if (uncountedChains.size > 0) this.generateStaticChains(uncountedChains)
    const staticCount = names.reduce((sum, name) => sum + (this.#staticRuleCounts.get(name) ?? 0), 0)
    this.#ruleCount = this.parts.reduce((sum, part) => sum + this.#countOwnChainRules(part), staticCount)
    return this.#ruleCount
  }

  /** Generates the chains of one part. The result is not cached. */
  generateOwnChains(part: P): readonly Chain[] {
    const chains = this.generator.generateOwnChains(part)
    this.#ownRuleCounts.set(part, countRulesOf(chains))
    return chains
  }

  /** Generates one static chain, including the rules of all parts. Returns `undefined` if there is no such chain. */
  generateStaticChain(name: string): Chain | undefined {
    return this.generateStaticChains(new Set([name])).get(name)
  }

  /** Generates the static chains, including the rules of all parts. `names` limits the result to those chains. */
  generateStaticChains(names?: ReadonlySet<string>): ReadonlyMap<string, Chain> {
    const wantedNames = names ?? new Set(this.staticChains.keys())
    const rulesByChain = new Map<string, Rule[]>()
    for (const name of this.staticChains.keys()) if (wantedNames.has(name)) rulesByChain.set(name, [])
    for (const { name, rules } of this.generateStaticPieces(wantedNames)) {
      const all = rulesByChain.get(name) as Rule[]
      for (const rule of rules) all.push(rule)
    }
    const chains = new Map<string, Chain>()
    for (const [name, rules] of rulesByChain) {
      const policy = this.staticChains.get(name)?.policy
      chains.set(name, policy === undefined ? { name, rules } : { name, rules, policy })
    }
    return chains
  }

  /**
   * Like `generateStaticChains`, but yields the rules in pieces: every chain's `leadingRules`, then the rules of each
   * part, then every chain's `trailingRules`. Running it to the end records the chains' rule counts.
   */
  *generateStaticPieces(names: ReadonlySet<string>): Generator<Chain> {
    const counts = new Map<string, number>()
    for (const [name, { leadingRules }] of this.staticChains) {
      if (!names.has(name)) continue
      counts.set(name, leadingRules.length)
      if (leadingRules.length > 0) yield { name, rules: leadingRules }
    }
    for (const part of this.parts)
      for (const piece of this.generator.generateSharedRules(part)) {
        const count = counts.get(piece.name)
        if (count === undefined) continue
        counts.set(piece.name, count + piece.rules.length)
        yield piece
      }
    for (const [name, count] of counts) {
      const { trailingRules } = this.staticChains.get(name) as StaticChain
      this.#staticRuleCounts.set(name, count + trailingRules.length)
      if (trailingRules.length > 0) yield { name, rules: trailingRules }
    }
  }

  /**
   * Returns a static chain without visiting the parts. The caller must know that no part adds rules to it, because its
   * length is recorded as its rule count. Throws if there is no static chain of that name.
   */
  staticChainWithoutParts(name: string): Chain {
    const chain = this.staticChains.get(name)
    if (chain === undefined) throw new Error(`${name} is no chain of the frame`)
    const { policy, leadingRules, trailingRules } = chain
    const rules = [...leadingRules, ...trailingRules]
    this.#staticRuleCounts.set(name, rules.length)
    return policy === undefined ? { name, rules } : { name, rules, policy }
  }

  get size(): number {
    return this.#allChains().size
  }

  get(name: string): Chain | undefined {
    return this.#allChains().get(name)
  }

  has(name: string): boolean {
    return this.#allChains().has(name)
  }

  // These return types are derived from `ReadonlyMap`, because their name, `MapIterator`, exists only since TypeScript
  // 5.6.
  entries(): ReturnType<ReadonlyMap<string, Chain>['entries']> {
    return this.#allChains().entries()
  }

  keys(): ReturnType<ReadonlyMap<string, Chain>['keys']> {
    return this.#allChains().keys()
  }

  values(): ReturnType<ReadonlyMap<string, Chain>['values']> {
    return this.#allChains().values()
  }

  [Symbol.iterator](): ReturnType<ReadonlyMap<string, Chain>['entries']> {
    return this.entries()
  }

  forEach(visit: (chain: Chain, name: string, table: ReadonlyMap<string, Chain>) => void): void {
    for (const [name, chain] of this) visit(chain, name, this)
  }

  #countOwnChainRules(part: P): number {
    return this.#ownRuleCounts.get(part) ?? countRulesOf(this.generateOwnChains(part))
  }

  // Counts the rules in the part's own chains and those that it adds to the static chains. Unlike `ruleCount`, it does
  // not exclude built-in chains, so a part must not add rules to them.
  #countPartRules(part: P): number {
    let count = this.#countOwnChainRules(part)
    for (const { rules } of this.generator.generateSharedRules(part)) count += rules.length
    return count
  }

  // The first use of a `Map` method, as by the simulator or a printer, generates all chains and caches them.
  #allChains(): ReadonlyMap<string, Chain> {
    this.#chains ??= this.#generateAllChains()
    return this.#chains
  }

  #generateAllChains(): ReadonlyMap<string, Chain> {
    const chains = new Map(this.generateStaticChains())
    for (const part of this.parts) for (const chain of this.generateOwnChains(part)) chains.set(chain.name, chain)
    return chains
  }
}

/** Compares two sorted lists of parts by identity, in a single merge pass. */
function diffParts<P extends TablePart>(oldParts: readonly P[], newParts: readonly P[]): readonly PartChange<P>[] {
  const changes: PartChange<P>[] = []
  let i = 0
  let j = 0
  while (i < oldParts.length && j < newParts.length) {
    const before = oldParts[i] as P
    const after = newParts[j] as P
    const order = before === after ? 0 : compareText(before.key, after.key)
    if (order < 0) changes.push({ before })
    else if (order > 0) changes.push({ after })
    else if (before !== after) changes.push({ before, after })
    if (order <= 0) i += 1
    if (order >= 0) j += 1
  }
  for (const before of oldParts.slice(i)) changes.push({ before })
  for (const after of newParts.slice(j)) changes.push({ after })
  return changes
}

function countRulesOf(chains: readonly Chain[]): number {
  return chains.reduce((sum, chain) => sum + chain.rules.length, 0)
}

/** Counts the `leadingRules` and `trailingRules` of the static chains that are not built in. */
function countStaticRules(staticChains: StaticChains): number {
  let count = 0
  for (const { policy, leadingRules, trailingRules } of staticChains.values())
    if (policy === undefined) count += leadingRules.length + trailingRules.length
  return count
}
