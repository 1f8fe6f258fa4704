// Parses the `kube-proxy` table from the output of `nft list ruleset` or `nft list table`, so that the simulator can
// trace packets through it. Where the listing is incomplete or unsupported, the parser records an "assumption": a
// sentence such as "the other tables (ip filter) have no effect", which is shown with the trace.

import { type IpFamily, quoteFound } from '@kubewire/kube-model'
import { isEndpointMap } from './changes.ts'
import { type NftBlock, parseBlocks } from './parse-blocks.ts'
import { parseSetOrMap } from './parse-container.ts'
import { type ParsedSetsAndMaps, parseNftRule } from './parse-rule.ts'
import { type NftEndpointMap, type NftHook, type NftSet, type NftVerdictMap, nftTableName } from './table.ts'
import type { TraceableChain, TraceableTable } from './traceable.ts'

/** The `kube-proxy` table of one IP family, ready for `traceNftPacket`. */
export interface ParsedNftRuleset {
  readonly table: TraceableTable
  /**
   * Assumptions that apply to every trace through this table. An unsupported rule is not listed here, but on the paths
   * that reach it.
   */
  readonly assumptions: readonly string[]
}

/** Reports whether text looks like the output of `nft list`. */
export function isNftRuleset(text: string): boolean {
  return /^[ \t\uFEFF]*table \w+ \S+ \{/m.test(text)
}

/**
 * Parses the `kube-proxy` table of one IP family from an nft listing. Returns `undefined` if there is no such table.
 */
export function parseNftRuleset(text: string, family: IpFamily): ParsedNftRuleset | undefined {
  const [nftFamily, otherNftFamily] = family === 4 ? ['ip', 'ip6'] : ['ip6', 'ip']
  // Tables of the other IP family never see the packet, but those of families such as `inet` may.
  const tables = parseBlocks(text).filter(({ head }) => !head.startsWith(`table ${otherNftFamily} `))
  const proxyTable = tables.findLast(({ head }) => head === `table ${nftFamily} ${nftTableName}`)
  if (proxyTable === undefined) return undefined
  const setsAndMaps = parseSetsAndMaps(proxyTable, family)
  const assumptions: string[] = []
  const chains = proxyTable.blocks
    .filter(({ head }) => head.startsWith('chain '))
    .map((block) => parseChain(block, setsAndMaps, assumptions))
  assumptions.push(...listingAssumptions(text, tables, proxyTable, chains))
  const isDormant = proxyTable.lines.some((line) => /^flags .*dormant/.test(line))
  return {
    // The kernel does not run the chains of a dormant table.
    table: { ...setsAndMaps, chains: new Map(isDormant ? [] : chains.map((chain) => [chain.name, chain])) },
    assumptions,
  }
}

/** Returns the assumptions needed because the listing has other tables, seems incomplete, or has stray lines. */
function listingAssumptions(
  text: string,
  tables: readonly NftBlock[],
  proxyTable: NftBlock,
  chains: readonly TraceableChain[],
): readonly string[] {
  const assumptions: string[] = []
  const otherTableNames = tables
    .filter((table) => table !== proxyTable && table.blocks.length > 0)
    .map(({ head }) => head.replace('table ', ''))
  if (otherTableNames.length > 0) assumptions.push(`the other tables (${otherTableNames.join(', ')}) have no effect`)
  if (!proxyTable.isClosed) assumptions.push('the missing end of the table has no effect')
  // kube-proxy's table normally has nat base chains and set elements, so a listing without them may be incomplete.
  if (!chains.some(({ hook }) => hook?.type === 'nat')) assumptions.push('the table really has no nat base chain')
  if (!text.includes('elements = {'))
    assumptions.push('the sets and maps really are empty (nft --terse omits their elements)')
  const strayLine = proxyTable.lines.find((line) => !line.startsWith('flags '))
  if (strayLine !== undefined)
    assumptions.push(`lines outside of chains, such as ${quoteFound(strayLine)}, have no effect`)
  return assumptions
}

/**
 * Parses the sets and maps of a table, and skips those that are not supported. Maps whose values are
 * endpoint addresses are returned separately, as `endpointMaps`.
 */
function parseSetsAndMaps({ blocks }: NftBlock, family: IpFamily): ParsedSetsAndMaps {
  const sets = new Map<string, NftSet>()
  const maps = new Map<string, NftVerdictMap>()
  const endpointMaps = new Map<string, NftEndpointMap>()
  for (const { head, lines } of blocks) {
    const [kind, name = ''] = head.split(' ')
    const container = kind === 'set' || kind === 'map' ? parseSetOrMap(name, lines) : undefined
    if (container === undefined) continue
    if (container.kind === 'set') sets.set(name, container)
    else if (isEndpointMap(container)) endpointMaps.set(name, container)
    else maps.set(name, container)
  }
  return { family, sets, maps, endpointMaps }
}

/** Parses a chain. If it is a base chain with an unsupported hook or priority, appends that to `assumptions`. */
function parseChain({ head, lines }: NftBlock, setsAndMaps: ParsedSetsAndMaps, assumptions: string[]): TraceableChain {
  const name = head.replace('chain ', '')
  const hookLine = lines.find((line) => line.startsWith('type '))
  const rules = lines.filter((line) => line !== hookLine).map((line) => parseNftRule(line, setsAndMaps))
  if (hookLine === undefined) return { name, rules }
  const hook = parseHook(hookLine)
  if (hook !== undefined) return { name, rules, hook, hasDropPolicy: hookLine.includes('policy drop') }
  assumptions.push(`the unsupported base chain ${name} has no effect`)
  return { name, rules }
}

/** The standard priority names of nft(8). */
const priorities = new Map(
  Object.entries({ raw: -300, mangle: -150, dstnat: -100, filter: 0, security: 50, srcnat: 100 }),
)
const hooks = ['prerouting', 'input', 'forward', 'output', 'postrouting'] as const

/** Parses a line such as `type nat hook prerouting priority dstnat - 10; policy accept;`. */
function parseHook(line: string): NftHook | undefined {
  const [, type, name, base = '', offset = '0'] =
    /^type (\w+) hook (\w+) priority (-?\w+)(?: ([+-] \d+))?;/.exec(line) ?? []
  const hook = hooks.find((candidate) => candidate === name)
  const priority = (priorities.get(base) ?? Number(base)) + Number(offset.replace(' ', ''))
  if (hook === undefined || Number.isNaN(priority)) return undefined
  return { type: type === 'nat' ? 'nat' : 'filter', hook, priority }
}
