// The interface through which the proxier installs generated rules, independently of the proxy mode.
// iptables-backend.ts and nft-backend.ts implement it.

import type { BuiltRuleset, ProxyOptions } from '@kubewire/iptables-gen'

/** The number of rules written, by table name. */
export type WrittenRuleCounts = Readonly<Record<string, number>>

/** Installs the rules of one IP family in the kernel, and remembers what it installed. */
export interface RuleBackend {
  /**
   * Starts reading the kernel state that the next `apply` needs, so that the caller can generate the rules in the
   * meantime. `isFullSync` has the same meaning as in `apply`.
   */
  prefetchInstalledRules(isFullSync: boolean): void
  /**
   * Installs the rules in `built`, which were generated with `options`. Normally only the changes since the last call
   * are written. In a full sync, and after a failed call, the remembered state is not trusted: the
   * kernel's rules are read back, or everything is rewritten.
   *
   * `isRoutine` marks a full sync that no failure or damage has caused. If its read is abandoned, it continues from the
   * remembered state.
   *
   * Resolves to the rule counts for iptables, and to `undefined` for nftables.
   */
  apply(
    built: BuiltRuleset,
    options: ProxyOptions,
    isFullSync: boolean,
    isRoutine?: boolean,
  ): Promise<WrittenRuleCounts | undefined>
  /**
   * Checks whether another program has changed the installed rules. Resolves to a description of a difference, or to
   * `undefined` if none was found. A call may skip the check, or check only a few chains. The next call then continues
   * from there, even if syncs have run in between. Rejects with a problem that needs no resync, such as a failure to
   * query the kernel.
   */
  audit?(): Promise<string | undefined>
}
