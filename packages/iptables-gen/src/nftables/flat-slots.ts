// Assigns endpoints to the numbered map slots from which the flat nftables layout picks at random. Called by
// flat-layout.ts. The assignment depends only on the endpoints, so a restart does not change it. In a long list of N
// endpoints, adding or removing one moves only about 2 ln N of the others.

import type { EndpointInfo } from '../proxy/endpoint.ts'
import { exactSlots } from './flat-ladder.ts'

// Caches the order, because all destinations of a Service port share one endpoint list.
const slotOrderCache = new WeakMap<readonly EndpointInfo[], readonly EndpointInfo[]>()

/**
 * Returns the endpoints in slot order. A list of at most `exactSlots` (16) endpoints keeps its order. In a longer list,
 * each endpoint takes the first free slot in its own pseudo-random sequence.
 */
export function inSlotOrder(endpoints: readonly EndpointInfo[]): readonly EndpointInfo[] {
  if (endpoints.length <= exactSlots) return endpoints
  const cached = slotOrderCache.get(endpoints)
  if (cached !== undefined) return cached
  const slots = new Array<EndpointInfo>(endpoints.length)
  for (const endpoint of endpoints) {
    let key = hashText(endpoint.text)
    let slot = consistentSlot(key, slots.length)
    while (slots[slot] !== undefined) {
      // The slot is taken, so try the next key. The step is 2^32 divided by the golden ratio, as is usual in hashing.
      key = (key + 0x9e3779b9) | 0
      slot = consistentSlot(key, slots.length)
    }
    slots[slot] = endpoint
  }
  slotOrderCache.set(endpoints, slots)
  return slots
}

/**
 * Hashes `key` consistently and uniformly to a slot below `count`. When `count` grows by one, a key either keeps its
 * slot or moves to the new one.
 */
function consistentSlot(key: number, count: number): number {
  const seed = mix(key)
  // Start with the smallest power of two that covers `count`, such as 32 for 20. Draw from 0 to 31 until the slot is
  // below 20, and keep it if it is at least 16. Otherwise repeat with 0 to 15, exactly as for a `count` of 16, so that
  // the key gets the slot that it had then.
  for (let bits = 32 - Math.clz32(count - 1); bits > 0; bits--) {
    let slot = count
    for (let round = 0; slot >= count; round++) slot = drawSlot(seed, bits, round)
    const isInUpperHalf = slot >= 1 << (bits - 1)
    if (isInUpperHalf) return slot
  }
  return 0
}

/** Returns a pseudo-random number of `bits` bits. Each pair of `bits` and `round` gives an independent draw. */
function drawSlot(seed: number, bits: number, round: number): number {
  return mix(seed + bits + round * 32) >>> (32 - bits)
}

// FNV-1a.
function hashText(text: string): number {
  let hash = 0x811c9dc5 | 0
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash
}

// The finalizer of MurmurHash3.
function mix(value: number): number {
  const a = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35)
  return b ^ (b >>> 16)
}
