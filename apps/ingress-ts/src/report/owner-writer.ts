// Writes the ConfigMap that records which namespace owns each host name, for `--host-ownership`. nginx-gen's pipeline,
// which generates the configuration from the cluster's objects, computes the content. `startReporting` triggers a write
// after each sync.

import type { Log } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import { refOf } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'
import { writeObject } from './write-object.ts'
import { createWriteQueue } from './write-queue.ts'

/** Writes the ConfigMap while this replica is the leader. */
export interface OwnerWriter {
  onLeader(isLeader: boolean): void
  /** Queues the writes that the pipeline currently requires. Call it after the pipeline has run. */
  note(): void
  close(): Promise<void>
}

export function createOwnerWriter(cluster: Cluster, { outputs }: Pipeline, log: Log): OwnerWriter {
  const queue = createWriteQueue('the record of host owners', log)
  let isLeader = false
  const note = (): void =>
    queue.replace(
      (isLeader ? outputs.ownerRecord.values() : []).map((write) => ({
        object: refOf(write.object),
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
