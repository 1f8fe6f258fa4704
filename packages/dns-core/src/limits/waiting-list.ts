// A queue from which any item can be removed in constant time. It tracks memory reservations and upstream connections,
// which are added and removed with every forwarded DNS query.
//
// A Set would use more memory under such churn. V8 reallocates a Set's hash table every few changes, and each discarded
// table keeps the later ones alive until the next full garbage collection.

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
    // In the list, only the first node has no older neighbour. Any other such node was already removed.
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
