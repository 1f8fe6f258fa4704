// The interface through which `runProxyCase` runs a scenario (a "case": objects, changes to them, and expected
// results). A driver wraps one implementation: this library in process, kube-proxy-ts in a network namespace, or
// upstream kube-proxy.

import type { SavedTables } from './compare-saved.ts'
import type { CaseConfig, CaseFlow, CaseRequest, CaseStep, CaseSync, Manifest, NftTables } from './proxy-case.ts'

/** The observed result of opening a new connection. */
export interface FlowResult {
  readonly verdict: 'accept' | 'drop' | 'reject'
  /** Maps each DNAT target (`ip:port`) to whether the connection was masqueraded. Empty if there was no DNAT. */
  readonly targets: ReadonlyMap<string, boolean>
  /** The path that the packet took, for failure reports. */
  readonly trace: string
}

/** A conntrack entry. `source` and `destination` are those of the original direction, before any DNAT. */
export interface CaseTracked {
  readonly id: string
  readonly protocol: string
  readonly source: string
  readonly sourcePort: number
  readonly destination: string
  readonly destinationPort: number
  readonly replySource: string
  readonly replySourcePort: number
}

/**
 * Runs scenarios one at a time against one proxy implementation. Checks that need an optional method are skipped if the
 * driver lacks it.
 */
export interface CaseDriver {
  /** `library` is this package, `ours` is kube-proxy-ts (the daemon built on it), and `original` is upstream. */
  readonly name: 'library' | 'ours' | 'original'
  /** Starts a scenario with its initial objects, and waits until the proxy has first written its rules (a "sync"). */
  begin(config: CaseConfig, cluster: readonly Manifest[]): Promise<void>
  /** Changes the cluster and waits for the sync that follows. */
  step(step: CaseStep): Promise<void>
  /** Restarts the proxy. Its in-memory state is lost, and the rules in the kernel remain. */
  restart?(): Promise<void>
  /** Returns the installed rules in iptables-save form. */
  saved(family: 4 | 6): Promise<SavedTables>
  /** Returns the installed table in nftables mode. */
  tables?(family: 4 | 6): Promise<NftTables[string]>
  /** Opens a new connection, or simulates one, and reports what happened to it. */
  flow(flow: CaseFlow): Promise<FlowResult>
  /** Returns the number of rules in each table (`sync_proxy_rules_iptables_total`). */
  rulesTotal(family: 4 | 6): Promise<Readonly<Record<string, number>>>
  /** Counts the Service ports whose internal or external traffic policy is Local, but that have no local endpoint. */
  noLocalEndpoints(family: 4 | 6): Promise<{ readonly internal: number; readonly external: number }>
  /** Reports whether the proxy is in large-cluster mode, in which per-endpoint rules have no comments. */
  isLargeCluster?(): Promise<boolean>
  /** Sends an HTTP request to a health check node port over IPv4. */
  request(request: Pick<CaseRequest, 'port' | 'path'>): Promise<{
    readonly status: number
    readonly headers: Readonly<Record<string, string>>
    readonly text: string
  }>
  /** Returns the health check node ports that are open, in ascending order. */
  openPorts(): Promise<readonly number[]>
  /** Adds conntrack entries, which the next step may delete as stale. */
  seed(flows: readonly CaseTracked[]): Promise<void>
  /** Returns the IDs of the seeded conntrack entries that still exist. */
  remaining(): Promise<readonly string[]>
  /**
   * Describes what the last sync wrote, without starting a new one. `restoreText` is its input to iptables-restore.
   * Only the driver for upstream kube-proxy has this method, because kube-proxy-ts plans its writes differently.
   */
  sync?(family: 4 | 6): Promise<CaseSync & { readonly restoreText: string }>
  /** Ends the current scenario. The driver can then begin another one. */
  end(): Promise<void>
  /** Releases the driver after the last scenario. */
  close(): Promise<void>
}
