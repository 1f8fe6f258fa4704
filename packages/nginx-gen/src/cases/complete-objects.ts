// Adds the metadata that an API server would set (uid and creation time) to the objects of a test scenario. Objects are
// not validated, because some scenarios deliberately contain objects that an API server would reject.

import type { KubeObject } from '@kubewire/kube-model'

const baseCreationTimeMs = Date.parse('2026-01-01T00:00:00Z')

/**
 * Returns a function that fills in a missing `uid` and `creationTimestamp`. Each call uses a time one second after the
 * previous call, so objects count as created in the order in which they are passed.
 *
 * @param existingCount - the number of objects that already exist. The new uids and times continue after theirs.
 */
export function createObjectCompleter(existingCount = 0): (object: KubeObject) => KubeObject {
  let count = existingCount
  return (object) => {
    count++
    const metadata = object.metadata ?? {}
    return {
      ...object,
      metadata: {
        ...metadata,
        uid: metadata.uid ?? `00000000-0000-4000-8000-${String(count).padStart(12, '0')}`,
        creationTimestamp:
          metadata.creationTimestamp ?? new Date(baseCreationTimeMs + count * 1000).toISOString().replace('.000', ''),
      },
    }
  }
}
