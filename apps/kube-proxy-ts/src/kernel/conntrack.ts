// The interface through which the flow cleaner (sync/flow-cleaner.ts) lists and deletes UDP conntrack entries.
// conntrack-netlink.ts and conntrack-program.ts implement it. iptables-gen's `UdpFlowTracker` decides which flows are
// stale.

import type { TrackedFlow } from '@kubewire/iptables-gen'
import type { IpFamily } from '@kubewire/kube-model'

/** Thrown when conntrack entries cannot be listed or deleted. */
export class ConntrackError extends Error {
  override readonly name = 'ConntrackError'
  readonly code = 'IPT_CONNTRACK'
}

/** Represents `count` flows with the same destination (Service address) and reply source (endpoint). */
export interface FlowGroup extends TrackedFlow {
  readonly count: number
}

/** Lists and deletes the UDP flows of an IP family. */
export interface Conntrack<Group extends FlowGroup = FlowGroup> {
  /**
   * Scans the table once and returns the stale flows in groups. `isStale` must not depend on the client's address or
   * port.
   */
  list(family: IpFamily, isStale: (flow: TrackedFlow) => boolean): Promise<readonly Group[]>
  /**
   * Deletes groups from one `list` result, and returns those that it deleted. If any are left, the flow cleaner runs
   * again. Entries that are already gone are ignored.
   */
  remove(family: IpFamily, groups: readonly Group[]): Promise<readonly Group[]>
}
