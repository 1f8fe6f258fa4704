// What has to happen → transactions for `nft -f -`. Chains, elements and sets that are equal are not mentioned. Many new
// chains, to which nothing leads yet, come first in transactions of their own: in one, the kernel compares every new map
// with every other. Then one transaction switches; what nobody needs any more goes at its end.

import { oncePer } from '../once-per.ts'
import type { ElementChange, NewParts, NftChanges, NftContainer } from './changes.ts'
import { diffNftTables } from './diff-tables.ts'
import { printContainerType, printNftRule } from './print-rule.ts'
import { type NftChain, type NftTable, nftTableName } from './table.ts'

/** One transaction; its text is made when its time has come. */
export interface NftStep {
  readonly kind: 'create' | 'switch'
  text(): string
}

/** What a plan depends on besides the changes. */
export interface NftPlanOptions {
  readonly family: NftTable['family']
  /**
   * The program takes rules inside of `add chain` (nft 1.0.7, and 1.0.6 of Debian). It then reads nothing but the names
   * of tables from the kernel before it works, instead of every chain and set.
   */
  readonly takesRulesInChains: boolean
  /** Service ports in one transaction of new chains; 500 unless given, five times as many where each reads everything. */
  readonly batchPorts?: number
  /** Replaces the table whatever is in it, in one transaction. */
  readonly replaces?: boolean
  /** Chains that nobody needs are only emptied: before 6.2 the kernel refuses to delete them in the same transaction. */
  readonly keepsChains?: boolean
}

/** The transactions in order; none when nothing differs. */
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
  const isSmall = replaces || fresh.length <= batchPorts
  // No packet reaches the endpoint maps of a new table before its last transaction.
  const isEarly = ({ container, added }: ElementChange): boolean =>
    isNewTable && !replaces && 'protocol' in container && added.length > batchSlots
  const rest = { ...changes, elements: changes.elements.filter((one) => !isEarly(one)) }
  const texts = [
    ...inBatches(isSmall ? [] : fresh, batchPorts).map(
      (lots) => () => lots.map((make) => printer.newParts(make())).join(''),
    ),
    ...changes.elements
      .filter(isEarly)
      .flatMap(({ container, added }) =>
        inBatches(added, batchSlots).map(
          (slots) => () => printer.container(container) + printer.elements(container, slots),
        ),
      ),
    () => printSwitch(rest, isSmall ? fresh : [], printer, keepsChains),
  ]
  return texts.map((text, i) => ({
    kind: i < texts.length - 1 ? 'create' : 'switch',
    text: () => (i === 0 ? head : '') + text(),
  }))
}

// Bounds the memory of nft, which holds the syntax tree of a whole transaction.
const batchSlots = 10_000

/** The transaction that deletes chains which were emptied some time ago. */
export function printNftRemoval(chains: readonly string[], family: NftTable['family']): string {
  const printer = createPrinter({ family, takesRulesInChains: false })
  return chains.map((name) => printer.removed('chain', name)).join('')
}

/**
 * The text that turns one table into the other, as one transaction; empty when nothing differs. `undefined`: the table
 * is made anew, whatever is there.
 */
export function planNftLoad(installed: NftTable | undefined, wanted: NftTable): string {
  const options = { family: wanted.family, takesRulesInChains: false, replaces: installed === undefined }
  return planNft(diffNftTables(installed, wanted), options)
    .map((step) => step.text())
    .join('')
}

/** Prints the texts that replace a table, and keeps that of a chain for as long as the chain lives. */
export function keepingNftLoads(family: NftTable['family']): (wanted: NftTable) => string {
  const usual = createPrinter({ family, takesRulesInChains: false })
  const printer = { ...usual, rules: oncePer(usual.rules) }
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

// Chains, sets and maps first: rules and elements may name any of them.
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
  // One command makes a chain with its rules where the program can.
  const newChain = (one: NftChain): string =>
    takesRulesInChains && one.rules.length > 0 ? rules(one, hookOf(one)) : chain(one) + rules(one)
  return {
    newTable: (replaces: boolean): string =>
      `${replaces ? `add table ${target}\ndelete table ${target}\n` : ''}add table ${target} { comment "rules for kube-proxy"; }\n`,
    container: (one: NftContainer): string => container(one),
    chain,
    rules: (one: NftChain): string => rules(one),
    newParts: ({ sets, chains }: NewParts): string =>
      sets.map((set) => container(set)).join('') + chains.map(newChain).join(''),
    flush: (name: string): string => `flush chain ${target} ${name}\n`,
    // As part of a definition where the program is to read little: adding them alone makes it read all sets first.
    elements: (one: NftContainer, added: readonly string[]): string => {
      if (!takesRulesInChains) return added.map((text) => `add element ${target} ${one.name} { ${text} }\n`).join('')
      return added.length === 0 ? '' : container(one, ` elements = { ${added.join(', ')} };`)
    },
    removed: (what: 'element' | 'chain' | 'set' | 'map', name: string, key?: string): string =>
      `delete ${what} ${target} ${name}${key === undefined ? '' : ` { ${key} }`}\n`,
  }
}
