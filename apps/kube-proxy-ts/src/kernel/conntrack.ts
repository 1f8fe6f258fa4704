// What the flow cleaner needs of the kernel's connection tracking. Which flows go is decided elsewhere.

import type { TrackedFlow } from '@kubewire/iptables-gen'
import type { IpFamily } from '@kubewire/kube-model'

/** Entries could not be listed or deleted. */
export class ConntrackError extends Error {
  override readonly name = 'ConntrackError'
  readonly code = 'IPT_CONNTRACK'
}

/** One flow that stands for all with the same destination and reply source. */
export interface FlowGroup extends TrackedFlow {
  readonly count: number
}

/** UDP flows of a family. */
export interface Conntrack<Group extends FlowGroup = FlowGroup> {
  /** Walks the table once. `isStale` must not depend on the client's address or port. */
  list(family: IpFamily, isStale: (flow: TrackedFlow) => boolean): Promise<readonly Group[]>
  /** Deletes groups of one listing, and returns them. Missing entries are fine. What is not returned needs another round. */
  remove(family: IpFamily, groups: readonly Group[]): Promise<readonly Group[]>
}
