// Converts a generated nftables table to what `nft -s -y list table` would show for it (`-s` omits state such as
// counters, and `-y` prints priorities as numbers). The result is an object with the text of each chain, set and map.
// It is used for display, and for comparison with the table in the kernel.

import type { NftSetOrMap } from './changes.ts'
import { printNftElement, printNftRule, printSetOrMapType } from './print-rule.ts'
import type { NftChain, NftTable } from './table.ts'

/** A set or map as nft lists it. */
export interface ListedSet {
  readonly type: string
  readonly flags?: string
  readonly timeout?: string
  readonly elements: readonly string[]
}

/**
 * An nftables table as nft lists it: the rule lines of each chain, and the definition and elements of each set and map.
 */
export interface ListedTable {
  readonly chains: { readonly [name: string]: readonly string[] }
  readonly sets: { readonly [name: string]: ListedSet }
  readonly maps: { readonly [name: string]: ListedSet }
}

/** Returns a table as nft would list it after loading it. Elements are sorted as text. */
export function listNftTable(table: NftTable): ListedTable {
  const { family } = table
  const chains = [...table.chains.values()].map((chain) => [chain.name, printListedChain(chain, family)] as const)
  const list = (containers: readonly NftSetOrMap[]): ListedTable['sets'] =>
    Object.fromEntries(
      containers.map((container) => [
        container.name,
        { ...printListedDefinition(container, family), elements: container.elements.map(printNftElement).sort() },
      ]),
    )
  return {
    chains: Object.fromEntries(chains),
    sets: list([...table.sets.values()]),
    // `maps` lead to verdicts. `endpointMaps` lead to DNAT targets, and exist only with `--nftables-layout flat`.
    maps: list([...table.maps.values(), ...(table.endpointMaps?.values() ?? [])]),
  }
}

/** Returns the lines of one chain. For a base chain, the first line declares the hook. */
export function printListedChain({ hook, rules }: NftChain, family: NftTable['family']): readonly string[] {
  const head =
    hook === undefined ? [] : [`type ${hook.type} hook ${hook.hook} priority ${hook.priority}; policy accept;`]
  return [...head, ...rules.map((rule) => printNftRule(rule, family, 'list'))]
}

/** Returns the type, flags and timeout of a set or map, as nft lists them. */
export function printListedDefinition(container: NftSetOrMap, family: NftTable['family']): Omit<ListedSet, 'elements'> {
  const type = printSetOrMapType(container, family)
  if (container.kind === 'map') return { type }
  if (container.hasRanges) return { type, flags: 'interval' }
  return container.timeoutSeconds === undefined
    ? { type }
    : { type, flags: 'dynamic,timeout', timeout: printNftSeconds(container.timeoutSeconds) }
}

/** Formats seconds as nft prints a timeout, such as `1d`, `3h` or `1m30s`. */
function printNftSeconds(seconds: number): string {
  const parts = [
    [Math.floor(seconds / 86_400), 'd'],
    [Math.floor(seconds / 3600) % 24, 'h'],
    [Math.floor(seconds / 60) % 60, 'm'],
    [seconds % 60, 's'],
  ] as const
  const text = parts.map(([count, unit]) => (count > 0 ? `${count}${unit}` : '')).join('')
  return text === '' ? '0s' : text
}
