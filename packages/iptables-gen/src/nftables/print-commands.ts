// Prints the nft commands that edit kube-proxy's table, such as `add chain` and `delete element`. plan-load.ts orders
// them into transactions.

import { isEndpointMap, type NftChainsAndSets, type NftSetOrMap } from './changes.ts'
import { printNftRule, printSetOrMapType } from './print-rule.ts'
import { type NftChain, type NftTable, nftTableComment, nftTableName } from './table.ts'

/** Each function returns nft commands that end in a newline, or an empty string if there is nothing to do. */
export interface NftCommandPrinter {
  /** With `replaces`, an existing table is deleted first. */
  createTable(options: { readonly replaces: boolean }): string
  /** Creates the table without its comment. For a table with a body, nft first reads every chain of the node. */
  ensureTable(): string
  /** Deletes the rules of every chain. */
  flushTable(): string
  flushSetOrMap(container: NftSetOrMap): string
  /** Gives a base chain the default policy, which declaring an existing chain does not. */
  resetPolicy(name: string): string
  /** Declares a set or map without its elements. */
  declareSetOrMap(container: NftSetOrMap): string
  /** Declares a chain without its rules. */
  declareChain(chain: NftChain): string
  addRules(chain: NftChain): string
  /** Creates the sets and chains of a new Service or port, with their rules. */
  createChainsAndSets(objects: NftChainsAndSets): string
  flushChain(name: string): string
  /** Adds elements that are already in nft syntax. */
  addElements(container: NftSetOrMap, added: readonly string[]): string
  /** For an element, `name` is its set or map, and `key` is its key. */
  deleteObject(kind: 'element' | 'chain' | 'set' | 'map', name: string, key?: string): string
}

interface NftCommandOptions {
  readonly family: NftTable['family']
  /** Whether nft accepts rules inside `add chain`. Otherwise each rule needs its own `add rule`. */
  readonly takesRulesInChains: boolean
}

/** Creates a printer for the table of one IP family. */
export function createCommandPrinter({ family, takesRulesInChains }: NftCommandOptions): NftCommandPrinter {
  const table = `${family === 4 ? 'ip' : 'ip6'} ${nftTableName}`
  const printHook = ({ hook }: NftChain): string =>
    hook === undefined ? '' : `type ${hook.type} hook ${hook.hook} priority ${hook.priority}; `
  const declareChain = (chain: NftChain): string => {
    const body = chain.hook === undefined ? '' : ` { ${printHook(chain)}}`
    return `add chain ${table} ${chain.name}${body}\n`
  }
  const addRulesWithHook = ({ name, rules }: NftChain, hook: string): string => {
    if (rules.length === 0) return ''
    const lines = rules.map((rule) => printNftRule(rule, family, 'load'))
    return takesRulesInChains
      ? `add chain ${table} ${name} { ${hook}${lines.join('; ')}; }\n`
      : lines.map((line) => `add rule ${table} ${name} ${line}\n`).join('')
  }
  const addRules = (chain: NftChain): string => addRulesWithHook(chain, '')
  const declareWithElements = (container: NftSetOrMap, elementsClause: string): string => {
    const timeoutSeconds = container.kind === 'set' ? container.timeoutSeconds : undefined
    const flags = timeoutSeconds === undefined ? '' : ` flags dynamic,timeout; timeout ${timeoutSeconds}s;`
    // The key of an endpoint map includes a random number, for which nft has no type name. `typeof` declares the key
    // by its expressions instead.
    const type = `${isEndpointMap(container) ? 'typeof' : 'type'} ${printSetOrMapType(container, family)}`
    const interval = container.kind === 'set' && container.hasRanges ? ' flags interval;' : ''
    return `add ${container.kind} ${table} ${container.name} { ${type};${flags}${interval}${elementsClause} }\n`
  }
  const declareSetOrMap = (container: NftSetOrMap): string => declareWithElements(container, '')
  const createChain = (chain: NftChain): string => {
    // If nft supports it, a single command creates the chain with its rules.
    if (takesRulesInChains && chain.rules.length > 0) return addRulesWithHook(chain, printHook(chain))
    return declareChain(chain) + addRules(chain)
  }
  return {
    createTable: ({ replaces }: { readonly replaces: boolean }): string => {
      // Adding the table first makes the deletion succeed even if the table does not exist.
      const deletion = replaces ? `add table ${table}\ndelete table ${table}\n` : ''
      return `${deletion}add table ${table} { comment "${nftTableComment}"; }\n`
    },
    ensureTable: () => `add table ${table}\n`,
    flushTable: () => `flush table ${table}\n`,
    flushSetOrMap: ({ kind, name }) => `flush ${kind} ${table} ${name}\n`,
    resetPolicy: (name) => `add chain ${table} ${name} { policy accept; }\n`,
    declareSetOrMap,
    declareChain,
    addRules,
    createChainsAndSets: ({ sets, chains }: NftChainsAndSets): string =>
      sets.map(declareSetOrMap).join('') + chains.map(createChain).join(''),
    flushChain: (name: string): string => `flush chain ${table} ${name}\n`,
    // With `takesRulesInChains`, elements are added inside the set's definition, because `add element` makes nft read
    // all sets first.
    addElements: (container: NftSetOrMap, added: readonly string[]): string => {
      if (!takesRulesInChains)
        return added.map((text) => `add element ${table} ${container.name} { ${text} }\n`).join('')
      return added.length === 0 ? '' : declareWithElements(container, ` elements = { ${added.join(', ')} };`)
    },
    deleteObject: (kind: 'element' | 'chain' | 'set' | 'map', name: string, key?: string): string =>
      `delete ${kind} ${table} ${name}${key === undefined ? '' : ` { ${key} }`}\n`,
  }
}
