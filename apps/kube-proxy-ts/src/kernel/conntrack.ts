// The interface for listing and deleting stale UDP conntrack entries, or "flows". A stale flow no longer matches the
// Service rules: for example, it keeps sending a client's packets to an endpoint that was removed. The caller decides
// which flows are stale. conntrack-netlink.ts and conntrack-program.ts implement the interface.

import type { TrackedFlow } from '@kubewire/iptables-gen/internal'
import type { IpFamily } from '@kubewire/kube-model'

/** Thrown when conntrack entries cannot be listed or deleted. */
export class ConntrackError extends Error {
  override readonly name = 'ConntrackError'
  readonly code = 'IPT_CONNTRACK'
}

/**
 * Represents `count` flows from any clients to the same Service address and port, and the same endpoint. The inherited
 * fields are the addresses and ports of one of these flows.
 */
export interface FlowGroup extends TrackedFlow {
  readonly count: number
}

/** Lists and deletes the UDP flows of an IP family. */
export interface Conntrack<Group extends FlowGroup = FlowGroup> {
  /**
   * Scans the table once and returns the stale flows in groups. `isStale` must not depend on the client's address or
   * port, because it may be called for only one flow of a group.
   */
  list(family: IpFamily, isStale: (flow: TrackedFlow) => boolean): Promise<readonly Group[]>
  /**
   * Deletes groups from one `list` result, and returns those that it deleted. It may leave some, which the caller
   * must list and remove again. Entries that are already gone are ignored.
   */
  remove(family: IpFamily, groups: readonly Group[]): Promise<readonly Group[]>
}
