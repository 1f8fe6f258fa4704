// Copies bytes out of a reused I/O buffer, for socket code that must keep them after the next read or write.

/** Returns a copy that is allocated from Node's buffer pool. */
export function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafe(bytes.length)
  copy.set(bytes)
  return copy
}
