// Writes the ConfigMap that records which namespace owns each host name, for `--host-ownership`. This file only
// sends the write. `Pipeline`, which generates the nginx configuration from the cluster's objects, computes it.

import type { Log } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import { refOf } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'
import { writeObject } from './write-object.ts'
import { createWriteQueue } from './write-queue.ts'

/** Writes the ConfigMap while this replica is the leader. */
export interface OwnerWriter {
  onLeader(isLeader: boolean): void
  /** Queues the write that brings the ConfigMap up to date, if one is needed. Call it after the pipeline has run. */
  note(): void
  close(): Promise<void>
}

export function createOwnerWriter(cluster: Cluster, { outputs }: Pipeline, log: Log): OwnerWriter {
  const queue = createWriteQueue('the record of host owners', log)
  let isLeader = false
  // `ownerRecord` contains the pending write, if any. A replica that is not the leader empties its queue instead.
  const note = (): void =>
    queue.replace(
      (isLeader ? outputs.ownerRecord.values() : []).map((write) => ({
        object: refOf(write.object),
        // The queue compares `content` to recognize a write that it already has.
        content: JSON.stringify(write),
        send: () => writeObject(cluster, write),
      })),
    )
  return {
    note,
    onLeader: (leads) => {
      isLeader = leads
      note()
    },
    close: queue.close,
  }
}
