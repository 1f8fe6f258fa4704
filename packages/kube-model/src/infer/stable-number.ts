// Derives numbers from names, for placeholder IPs, NodePorts and generated names. Unless two hashes collide, an
// object's value stays the same when other objects are added, removed or scaled. With sequential numbers, one more
// replica would shift other addresses and fill every diff with noise.

/**
 * Hashes a key (FNV-1a) to a number from 1 to `size`. On a collision, returns the next free number.
 *
 * @param isTaken - reports whether a number is already in use
 */
export function hashToFreeNumber(key: string, size: number, isTaken: (n: number) => boolean): number {
  let hash = 0x811c9dc5
  for (const byte of new TextEncoder().encode(key)) hash = Math.imul(hash ^ byte, 0x01000193) >>> 0
  const start = hash % size
  for (let step = 0; step < size; step++) {
    const n = ((start + step) % size) + 1
    if (!isTaken(n)) return n
  }
  // Every number is taken, so accept a duplicate.
  return start + 1
}
