// Turns changes to the nftables table into transactions for `nft -f -`. Called by the daemon and by `generateRules`.
// Unchanged chains, sets and elements are not mentioned.
//
// If there are many new chains, they are created first, in batches, while nothing refers to them yet. (Within one
// transaction, the kernel compares every new map with every other.) A final transaction then switches traffic over and
// deletes what is no longer needed.

import { oncePer } from '../once-per.ts'
import type { ElementChange, NewParts, NftChanges, NftContainer } from './changes.ts'
import { diffNftTables } from './diff-tables.ts'
import { printContainerType, printNftRule } from './print-rule.ts'
import { type NftChain, type NftTable, nftTableName } from './table.ts'

/**
 * One nft transaction. `create` adds objects that traffic does not use yet, and `switch` activates the change. The text
 * is generated on demand.
 */
export interface NftStep {
  readonly kind: 'create' | 'switch'
  text(): string
}

/** Options of `planNft`. */
export interface NftPlanOptions {
  readonly family: NftTable['family']
  /**
   * Whether nft accepts rules inside `add chain` (nft 1.0.7, and Debian's 1.0.6). With that syntax, nft reads only the
   * table names from the kernel before a transaction, instead of every chain and set.
   */
  readonly takesRulesInChains: boolean
  /**
   * The number of Service ports in each transaction of new chains. The default is 500, or 2500 without
   * `takesRulesInChains`.
   */
  readonly batchPorts?: number
  /** Deletes and recreates the table in a single transaction, whatever it contains. */
  readonly replaces?: boolean
  /**
   * Flushes unused chains instead of deleting them. Before Linux 6.2, the kernel rejects deleting a chain in the
   * transaction that stops using it.
   */
  readonly keepsChains?: boolean
}

/**
 * Returns the transactions that apply the changes, in the order in which to run them. The list is empty if nothing
 * differs.
 */
export function planNft(changes: NftChanges, options: NftPlanOptions): readonly NftStep[] {
  const { fresh, isNewTable } = changes
  const {
    takesRulesInChains,
    batchPorts = takesRulesInChains ? 500 : 2500,
    replaces = false,
    keepsChains = false,
  } = options
  const printer = createPrinter(options)
  const head = isNewTable || replaces ? printer.newTable(replaces) : ''
  if (head === '' && isEmpty(changes)) return []
  // `fresh` has the new chains in groups, which `batchPorts` counts. If they fit into one batch, or the table is
  // replaced, the final transaction creates them too.
  const isSmall = replaces || fresh.length <= batchPorts
  // The large endpoint maps (those with a `protocol`) of a new table are filled in earlier batches. That is safe
  // because no packet reaches them before the last transaction.
  const isEarly = ({ container, added }: ElementChange): boolean =>
    isNewTable && !replaces && 'protocol' in container && added.length > batchSlots
  const finalChanges = { ...changes, elements: changes.elements.filter((one) => !isEarly(one)) }
  const texts = [
    ...inBatches(isSmall ? [] : fresh, batchPorts).map(
      (groups) => () => groups.map((make) => printer.newParts(make())).join(''),
    ),
    ...changes.elements
      .filter(isEarly)
      .flatMap(({ container, added }) =>
        inBatches(added, batchSlots).map(
          (slots) => () => printer.container(container) + printer.elements(container, slots),
        ),
      ),
    () => printSwitch(finalChanges, isSmall ? fresh : [], printer, keepsChains),
  ]
  return texts.map((text, i) => ({
    kind: i < texts.length - 1 ? 'create' : 'switch',
    text: () => (i === 0 ? head : '') + text(),
  }))
}

// The maximum number of map elements per batch. It bounds the memory of nft, which holds the syntax tree of a whole
// transaction.
const batchSlots = 10_000

/** Prints a transaction that deletes chains which an earlier transaction flushed because of `keepsChains`. */
export function printNftRemoval(chains: readonly string[], family: NftTable['family']): string {
  const printer = createPrinter({ family, takesRulesInChains: false })
  return chains.map((name) => printer.removed('chain', name)).join('')
}

/**
 * Prints the nft input that turns `installed` into `wanted` in one transaction, or an empty string if they are equal.
 * If `installed` is `undefined`, the input replaces any existing table. Most programs should call `generateRules`.
 */
export function planNftLoad(installed: NftTable | undefined, wanted: NftTable): string {
  const options = { family: wanted.family, takesRulesInChains: false, replaces: installed === undefined }
  return planNft(diffNftTables(installed, wanted), options)
    .map((step) => step.text())
    .join('')
}

/**
 * Returns a function that prints the transaction to replace the whole table. It caches the text of each chain object
 * between calls.
 */
export function createCachingLoadPrinter(family: NftTable['family']): (wanted: NftTable) => string {
  const basePrinter = createPrinter({ family, takesRulesInChains: false })
  const printer = { ...basePrinter, rules: oncePer(basePrinter.rules) }
  return (wanted) => printer.newTable(true) + printSwitch(diffNftTables(undefined, wanted), [], printer, false)
}

function isEmpty({
  fresh,
  chains,
  elements,
  containers,
  removedChains,
  removedSets,
  removedMaps = [],
}: NftChanges): boolean {
  return [fresh, chains, elements, containers, removedChains, removedSets, removedMaps].every(
    (list) => list.length === 0,
  )
}

function inBatches<T>(list: readonly T[], size: number): readonly (readonly T[])[] {
  return Array.from({ length: Math.ceil(list.length / size) }, (_, i) => list.slice(i * size, (i + 1) * size))
}

// Prints the final transaction. Sets, maps and chains are declared first, because rules and elements may refer to any
// of them.
function printSwitch(changes: NftChanges, fresh: NftChanges['fresh'], printer: Printer, keepsChains: boolean): string {
  const { containers, chains, elements, removedChains, removedSets, removedMaps = [] } = changes
  return [
    ...containers.map(printer.container),
    ...chains.filter(({ isNew }) => isNew).map(({ chain }) => printer.chain(chain)),
    ...fresh.map((make) => printer.newParts(make())),
    ...chains.map(({ chain, isNew }) => (isNew ? '' : printer.flush(chain.name)) + printer.rules(chain)),
    ...elements.flatMap(({ container, gone }) => gone.map((key) => printer.removed('element', container.name, key))),
    ...elements.map(({ container, added }) => printer.elements(container, added)),
    ...removedChains.map(printer.flush),
    ...removedMaps.map((name) => printer.removed('map', name)),
    ...(keepsChains ? [] : removedChains.map((name) => printer.removed('chain', name))),
    ...removedSets.map((name) => printer.removed('set', name)),
  ].join('')
}

type Printer = ReturnType<typeof createPrinter>

function createPrinter({ family, takesRulesInChains }: NftPlanOptions) {
  const target = `${family === 4 ? 'ip' : 'ip6'} ${nftTableName}`
  const hookOf = ({ hook }: NftChain): string =>
    hook === undefined ? '' : `type ${hook.type} hook ${hook.hook} priority ${hook.priority}; `
  const chain = (one: NftChain): string =>
    `add chain ${target} ${one.name}${one.hook === undefined ? '' : ` { ${hookOf(one)}}`}\n`
  const rules = ({ name, rules: list }: NftChain, hook = ''): string => {
    if (list.length === 0) return ''
    const lines = list.map((rule) => printNftRule(rule, family, 'load'))
    return takesRulesInChains
      ? `add chain ${target} ${name} { ${hook}${lines.join('; ')}; }\n`
      : lines.map((line) => `add rule ${target} ${name} ${line}\n`).join('')
  }
  const container = (one: NftContainer, content = ''): string => {
    const timeoutSeconds = one.kind === 'set' ? one.timeoutSeconds : undefined
    const flags = timeoutSeconds === undefined ? '' : ` flags dynamic,timeout; timeout ${timeoutSeconds}s;`
    const type = `${'protocol' in one ? 'typeof' : 'type'} ${printContainerType(one, family)}`
    const interval = one.kind === 'set' && one.hasRanges ? ' flags interval;' : ''
    return `add ${one.kind} ${target} ${one.name} { ${type};${flags}${interval}${content} }\n`
  }
  // If nft supports it, a single command creates the chain with its rules.
  const newChain = (one: NftChain): string =>
    takesRulesInChains && one.rules.length > 0 ? rules(one, hookOf(one)) : chain(one) + rules(one)
  return {
    newTable: (replaces: boolean): string =>
      // Adding the table first makes the deletion succeed even if the table does not exist.
      `${replaces ? `add table ${target}\ndelete table ${target}\n` : ''}add table ${target} { comment "rules for kube-proxy"; }\n`,
    container: (one: NftContainer): string => container(one),
    chain,
    rules: (one: NftChain): string => rules(one),
    newParts: ({ sets, chains }: NewParts): string =>
      sets.map((set) => container(set)).join('') + chains.map(newChain).join(''),
    flush: (name: string): string => `flush chain ${target} ${name}\n`,
    // With `takesRulesInChains`, elements are added inside the set's definition, because `add element` makes nft read
    // all sets first.
    elements: (one: NftContainer, added: readonly string[]): string => {
      if (!takesRulesInChains) return added.map((text) => `add element ${target} ${one.name} { ${text} }\n`).join('')
      return added.length === 0 ? '' : container(one, ` elements = { ${added.join(', ')} };`)
    },
    removed: (what: 'element' | 'chain' | 'set' | 'map', name: string, key?: string): string =>
      `delete ${what} ${target} ${name}${key === undefined ? '' : ` { ${key} }`}\n`,
  }
}
