// Tells an informer's store before its first list from an empty cluster, for which a generator would remove everything.

/** The key of a property that is true on an informer's store until its first list is complete. */
export const isUnsyncedKey: unique symbol = Symbol.for('kubewire.isUnsynced')

/** @throws Error if `objects` is the store of an informer that has not synced */
export function rejectUnsyncedStore(objects: object): void {
  if (Reflect.get(objects, isUnsyncedKey) === true)
    throw new Error(
      'expected the store of an informer that has synced: await its synced() first, and omit a kind that is not installed',
    )
}
