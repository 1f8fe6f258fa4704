// Keeps the record of `--host-ownership` up to date.

import type { Log } from '@kubewire/daemon-kit'
import type { Cluster } from '@kubewire/informer'
import { refOf } from '@kubewire/kube-model'
import type { Pipeline } from '@kubewire/nginx-gen/internal'
import { writeObject } from './write-object.ts'
import { createWriteQueue } from './write-queue.ts'

/** The writer. Only the leader writes. */
export interface OwnerWriter {
  onLeader(isLeader: boolean): void
  /** To be called after the pipeline has run. */
  note(): void
  close(): Promise<void>
}

/** Creates the writer. */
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
