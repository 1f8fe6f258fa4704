// Writes the ConfigMap that records which namespace owns each host name, for `--host-ownership`. This file only
// sends the write. `Pipeline`, which generates the nginx configuration from the cluster's objects, computes it.

import type { Log } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import { refOf } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'
import { writeObject } from './write-object.ts'
import { createWriteQueue } from './write-queue.ts'

/** Writes the ConfigMap while this replica is the leader. */
export interface HostOwnersWriter {
  onLeadershipChange(isLeader: boolean): void
  /** Queues the write that brings the ConfigMap up to date, if one is needed. Call it after the pipeline has run. */
  queueUpdate(): void
  close(): Promise<void>
}

export function createHostOwnersWriter(cluster: Cluster, { outputs }: Pipeline, log: Log): HostOwnersWriter {
  const queue = createWriteQueue('the record of host owners', log)
  let isLeader = false
  // `hostOwnersWrite` contains the pending write, if any. A replica that is not the leader empties its queue instead.
  const queueUpdate = (): void =>
    queue.replacePending(
      (isLeader ? outputs.hostOwnersWrite.values() : []).map((write) => ({
        objectRef: refOf(write.object),
        // The queue compares `fingerprint` to recognize a write that it already has.
        fingerprint: JSON.stringify(write),
        send: () => writeObject(cluster, write),
      })),
    )
  return {
    queueUpdate,
    onLeadershipChange: (leads) => {
      isLeader = leads
      queueUpdate()
    },
    close: queue.close,
  }
}
