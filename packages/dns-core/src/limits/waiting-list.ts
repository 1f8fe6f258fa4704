// A queue with constant-time removal, for the memory reservations and upstream connections that change with every
// forwarded query. A long-lived Set would use more memory: it replaces its table every few changes, and each outdated
// table keeps its successors alive until the next full garbage collection.

/** A node of a `WaitingList`. `add` returns it as the handle for `remove`. */
export interface WaitingListNode<T> {
  readonly item: T
  older: WaitingListNode<T> | undefined
  newer: WaitingListNode<T> | undefined
}

/** A doubly linked list, ordered from oldest to newest. */
export class WaitingList<T> {
  private first: WaitingListNode<T> | undefined
  private last: WaitingListNode<T> | undefined

  get oldest(): T | undefined {
    return this.first?.item
  }

  add(item: T): WaitingListNode<T> {
    const node: WaitingListNode<T> = { item, older: this.last, newer: undefined }
    if (this.last === undefined) this.first = node
    else this.last.newer = node
    this.last = node
    return node
  }

  /** Removes a node. Returns false if it was already removed. */
  remove(node: WaitingListNode<T>): boolean {
    const { older, newer } = node
    if (older === undefined && node !== this.first) return false
    if (older === undefined) this.first = newer
    else older.newer = newer
    if (newer === undefined) this.last = older
    else newer.older = older
    node.older = undefined
    node.newer = undefined
    return true
  }

  /** Yields the items from oldest to newest. The caller must stop iterating after a removal. */
  *[Symbol.iterator](): Iterator<T> {
    for (let node = this.first; node !== undefined; node = node.newer) yield node.item
  }
}
