// The table model that the nftables simulator accepts. It extends the model in table.ts with constructs that this
// package never generates, but that a table parsed from a node may contain.

import type { NftChain, NftCondition, NftRule, NftStatement, NftTable } from './table.ts'

/**
 * A rule condition. The kinds added here, which include those that kube-proxy wrote before 1.37, negate a condition,
 * match a destination port, or match the source (`saddr`) or destination (`daddr`) address against ranges.
 */
export type TraceableCondition =
  | NftCondition
  | { readonly kind: 'not'; readonly condition: TraceableCondition }
  | { readonly kind: 'port'; readonly protocol: string; readonly port: number }
  | { readonly kind: 'in-ranges'; readonly field: 'saddr' | 'daddr'; readonly ranges: readonly NftAddressRange[] }

/** An inclusive range of IP addresses, each given as an integer. */
export interface NftAddressRange {
  readonly first: bigint
  readonly last: bigint
}

/** A rule action. `unread` represents the rest of a rule from the first expression that the parser does not support. */
export type TraceableStatement =
  | NftStatement
  | { readonly kind: 'return' | 'accept' | 'continue' | 'unread' }
  | { readonly kind: 'toggle-mark'; readonly mark: number }

/** A rule parsed from an nft listing, with its original text. */
export interface ParsedNftRule {
  readonly when: readonly TraceableCondition[]
  readonly action: TraceableStatement
  readonly text: string
}

/** A chain that was generated or parsed. */
export interface TraceableChain extends Omit<NftChain, 'rules'> {
  readonly rules: readonly (NftRule | ParsedNftRule)[]
  readonly hasDropPolicy?: boolean
}

/**
 * A table that the simulator can trace packets through: either a generated `NftTable`, or one from `parseNftRuleset`.
 */
export interface TraceableTable extends Omit<NftTable, 'chains'> {
  readonly chains: ReadonlyMap<string, TraceableChain>
}
