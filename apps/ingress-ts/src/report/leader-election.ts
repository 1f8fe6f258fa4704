// Runs the election of the replica that writes statuses, using a Lease in the controller's namespace.

import { type Log, systemClock } from '@kubewire/daemon-kit'
import { type Cluster, runAsLeader, type WatchError } from '@kubewire/informer'

export interface ElectionParts {
  readonly cluster: Cluster
  readonly pod: { readonly name: string; readonly namespace: string }
  /** The Lease's name and duration, or `undefined` if leader election is disabled. */
  readonly election: { readonly id: string; readonly ttlMs: number } | undefined
  readonly log: Log
}

/** Runs `lead` while this replica holds the Lease, until `signal` aborts. Without an election, runs it at once. */
export async function runElection(
  parts: ElectionParts,
  signal: AbortSignal,
  lead: (signal: AbortSignal) => Promise<void>,
): Promise<void> {
  const { election, cluster, pod } = parts
  if (election === undefined) return lead(signal)
  const seconds = election.ttlMs / 1000
  let lastError = { message: '', atMs: 0 }
  const onError = ({ message }: WatchError): void => {
    // Log a repeated error only at debug level. The election retries several times per TTL, so if the error recurs
    // after more than a TTL, an attempt succeeded in between, and the error counts as new.
    const isRepeat = message === lastError.message && systemClock.nowMs() - lastError.atMs < election.ttlMs
    lastError = { message, atMs: systemClock.nowMs() }
    parts.log[isRepeat ? 'debug' : 'error'](
      'failed to read or write the Lease, retrying; only its holder writes statuses',
      {
        lease: `${pod.namespace}/${election.id}`,
        error: message,
      },
    )
  }
  await runAsLeader(
    cluster,
    {
      name: election.id,
      namespace: pod.namespace,
      identity: pod.name,
      leaseDurationSeconds: seconds,
      renewDeadlineSeconds: seconds / 2,
      retryPeriodSeconds: seconds / 4,
      signal,
      onError,
    },
    lead,
  )
}
