// A queue with constant-time removal, for the memory reservations and upstream connections that change with every
// forwarded query. A long-lived Set would use more memory: it replaces its table every few changes, and each outdated
// table keeps its successors alive until the next full garbage collection.

/** A node of a `WaitingList`. `add` returns it as the handle for `remove`. */
export interface Place<T> {
  readonly item: T
  older: Place<T> | undefined
  newer: Place<T> | undefined
}

/** A doubly linked list, ordered from oldest to newest. */
export class WaitingList<T> {
  private first: Place<T> | undefined
  private last: Place<T> | undefined

  get oldest(): T | undefined {
    return this.first?.item
  }

  add(item: T): Place<T> {
    const place: Place<T> = { item, older: this.last, newer: undefined }
    if (this.last === undefined) this.first = place
    else this.last.newer = place
    this.last = place
    return place
  }

  /** Removes a node. Returns false if it was already removed. */
  remove(place: Place<T>): boolean {
    const { older, newer } = place
    if (older === undefined && place !== this.first) return false
    if (older === undefined) this.first = newer
    else older.newer = newer
    if (newer === undefined) this.last = older
    else newer.older = older
    place.older = undefined
    place.newer = undefined
    return true
  }

  /** Yields the items from oldest to newest. The caller must stop iterating after a removal. */
  *[Symbol.iterator](): Iterator<T> {
    for (let place = this.first; place !== undefined; place = place.newer) yield place.item
  }
}
