// Copies bytes out of a reused I/O buffer, for socket code that must keep them after the next read or write.

/** Returns a copy, which is allocated from Node's buffer pool if it is small. */
export function copyOf(bytes: Uint8Array): Buffer {
  const copy = Buffer.allocUnsafe(bytes.length)
  copy.set(bytes)
  return copy
}
