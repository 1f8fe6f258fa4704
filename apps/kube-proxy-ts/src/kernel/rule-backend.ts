// The interface through which the proxier installs generated rules, independently of the proxy mode.
// iptables-backend.ts and nft-backend.ts implement it.

import type { BuiltRuleset, ProxyOptions } from '@kubewire/iptables-gen'

/** The number of rules written, by table name. */
export type WrittenRules = Readonly<Record<string, number>>

/** Installs the rules of one IP family in the kernel, and remembers what it installed. */
export interface RuleBackend {
  /**
   * Starts reading the kernel state that the next `apply` needs, so that the caller can generate the rules in the
   * meantime.
   */
  prepare(isFull: boolean): void
  /**
   * Installs the wanted rules. With `isFull`, the remembered state is not trusted: the kernel's rules are read back, or
   * everything is rewritten. Resolves to the rule counts for iptables, and to `undefined` for nftables. If it rejects,
   * the installed state counts as unknown.
   */
  apply(built: BuiltRuleset, options: ProxyOptions, isFull: boolean): Promise<WrittenRules | undefined>
  /**
   * Compares the kernel's rules with those that were installed. A backend may check only a few chains per call, and
   * continue at the next call, even if syncs have run in between. Resolves to a description of the difference, or
   * `undefined` if there is none. Rejects if the kernel cannot be queried.
   */
  audit?(): Promise<string | undefined>
}
