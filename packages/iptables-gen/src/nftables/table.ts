// The data model of kube-proxy's nftables mode: the chains, rules, sets and maps of the `kube-proxy` table in one IP
// family. Some types exist only for `--nftables-layout flat` (the "flat layout"), which stores endpoints in maps that
// all Services share instead of in kube-proxy's per-Service chains.

import type { Cidr, IpFamily } from '@kubewire/kube-model'

/** A packet field that a lookup key or condition reads. */
export type PacketField = 'saddr' | 'daddr' | 'l4proto' | 'dport'

/** The verdict of a rule or of a verdict map element. */
export type NftVerdict =
  | { readonly kind: 'goto'; readonly chain: string }
  | { readonly kind: 'jump'; readonly chain: string }
  | { readonly kind: 'drop' }

/** One condition of a rule. The rule applies if all its conditions are true. */
export type NftCondition =
  | { readonly kind: 'new-connection' }
  /** True if DNAT has been applied to the connection. */
  | { readonly kind: 'translated' }
  | { readonly kind: 'address'; readonly field: 'saddr' | 'daddr'; readonly isNegated?: boolean; readonly cidr: Cidr }
  | { readonly kind: 'source-not-among'; readonly cidrs: readonly Cidr[] }
  | { readonly kind: 'in-set'; readonly fields: readonly PacketField[]; readonly set: string }
  | { readonly kind: 'local-address'; readonly field: 'saddr' | 'daddr' }
  | { readonly kind: 'in-interface'; readonly isNegated?: boolean; readonly name: string }
  /** True if the packet mark has any of the bits of `mark`. */
  | { readonly kind: 'marked'; readonly mark: number }
  | { readonly kind: 'protocol'; readonly protocol: string }
  /**
   * True if the packet has this protocol and matches no element of the set. An element is a destination address, a
   * destination port and a CIDR of allowed sources, such as `192.0.2.1 . 80 . 10.0.0.0/8`.
   */
  | { readonly kind: 'source-not-in'; readonly protocol: string; readonly set: string }

/** The address and port of an endpoint, as a DNAT target. */
export interface DnatAddress {
  readonly address: string
  readonly port: number
}

/** The action of a rule. */
export type NftStatement =
  | { readonly kind: 'verdict'; readonly verdict: NftVerdict }
  | { readonly kind: 'reject' }
  | { readonly kind: 'vmap'; readonly fields: readonly PacketField[]; readonly map: string }
  /** Goes to one of the chains, chosen at random. */
  | { readonly kind: 'pick'; readonly chains: readonly string[] }
  /** DNATs to one of the addresses, chosen at random. */
  | { readonly kind: 'translate'; readonly to: readonly DnatAddress[] }
  /**
   * Flat layout only: draws a random number below `slots`, looks up the packet's `fields` and that number in `map`,
   * and DNATs to the endpoint found. If there is none, the next rule runs.
   */
  | {
      readonly kind: 'draw'
      readonly protocol: string
      readonly fields: readonly PacketField[]
      readonly slots: number
      readonly map: string
    }
  | { readonly kind: 'mark'; readonly mark: number }
  /** Masquerades the packet. It first XORs the packet mark with `clears`, to remove bits that are known to be set. */
  | { readonly kind: 'masquerade'; readonly clears?: number }
  /** Adds the source address to the set, for session affinity. */
  | { readonly kind: 'remember'; readonly set: string }

export interface NftRule {
  readonly when: readonly NftCondition[]
  readonly action: NftStatement
  readonly comment?: string
}

/** The netfilter hook that a base chain is attached to. */
export interface NftHook {
  readonly type: 'filter' | 'nat'
  readonly hook: 'prerouting' | 'input' | 'forward' | 'output' | 'postrouting'
  readonly priority: number
}

/** A chain. Only a base chain has a `hook`. */
export interface NftChain {
  readonly name: string
  readonly hook?: NftHook
  readonly rules: readonly NftRule[]
}

/** A named set. Its elements are in nft syntax, such as `10.96.0.1 . tcp . 80`. */
export interface NftSet {
  readonly kind: 'set'
  readonly name: string
  readonly fields: readonly PacketField[]
  readonly elements: readonly string[]
  /** Makes the set dynamic, with elements that expire after this many seconds. */
  readonly timeoutSeconds?: number
  /** True for an interval set, in which the last field of each element is a CIDR. */
  readonly hasRanges?: boolean
}

/** One element of a verdict map. */
export interface NftVerdictMapElement {
  readonly key: string
  readonly verdict: NftVerdict
  readonly comment?: string
}

/** A named verdict map. */
export interface NftVerdictMap {
  readonly kind: 'map'
  readonly name: string
  readonly fields: readonly PacketField[]
  readonly elements: readonly NftVerdictMapElement[]
}

/**
 * One element of an `NftEndpointMap`. The endpoints of a destination (a Service address and port, or a NodePort) are
 * numbered from 0. The key is the destination followed by that "slot" number, such as `10.96.0.1 . 80 . 0`.
 */
export interface NftEndpointMapElement extends DnatAddress {
  readonly key: string
}

/**
 * A map of the flat layout. It stores the endpoints of each destination in numbered slots, so that a rule can pick one
 * at random.
 */
export interface NftEndpointMap {
  readonly kind: 'map'
  readonly name: string
  readonly protocol: string
  readonly fields: readonly PacketField[]
  readonly elements: readonly NftEndpointMapElement[]
}

/** The contents of the nftables table `kube-proxy` in one IP family. */
export interface NftTable {
  readonly family: IpFamily
  readonly chains: ReadonlyMap<string, NftChain>
  readonly sets: ReadonlyMap<string, NftSet>
  readonly maps: ReadonlyMap<string, NftVerdictMap>
  /** Only the flat layout has endpoint maps. */
  readonly endpointMaps?: ReadonlyMap<string, NftEndpointMap>
}

/** The name of the nftables table, in both IP families. */
export const nftTableName = 'kube-proxy'

/** The comment that kube-proxy gives the table. */
export const nftTableComment = 'rules for kube-proxy'
