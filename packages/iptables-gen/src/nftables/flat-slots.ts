// Orders a Service port's endpoints for `--nftables-layout flat`. That layout stores N endpoints in an nftables map
// under the numbers 0 to N-1 ("slots"), and a rule picks a slot at random.
//
// An endpoint that changes its slot needs its map element rewritten. In plain list order, removing the first endpoint
// would move all others. Long lists are therefore ordered by consistent hashing, where adding or removing one endpoint
// moves only about 2 ln N others. The order depends only on the list, so a restart does not change it.

import type { EndpointInfo } from '../proxy/endpoint.ts'
import { maxExactDrawEndpoints } from './flat-ladder.ts'

// Caches the order, because the addresses of a Service port, such as its cluster IP and external IPs, can share a list.
const slotOrderCache = new WeakMap<readonly EndpointInfo[], readonly EndpointInfo[]>()

/**
 * Returns the endpoints in slot order. A list of at most `maxExactDrawEndpoints` (16) endpoints keeps its order. In a
 * longer list, each endpoint takes the first free slot in its own pseudo-random sequence.
 */
export function orderEndpointsBySlot(endpoints: readonly EndpointInfo[]): readonly EndpointInfo[] {
  if (endpoints.length <= maxExactDrawEndpoints) return endpoints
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
  // Each iteration decides whether the key belongs in the upper half of a range of 2^bits slots, starting with the
  // smallest range that covers `count`. For a `count` of 20, it draws from 0 to 31 until the result is below 20. A
  // result from 16 to 19 is the slot. A lower one is discarded, and the next iteration proceeds exactly as for a
  // `count` of 16. So a key that is not in the upper half has the same slot for both counts.
  for (let bits = 32 - Math.clz32(count - 1); bits > 0; bits--) {
    const slot = drawSlotBelow(count, seed, bits)
    const isInUpperHalf = slot >= 1 << (bits - 1)
    if (isInUpperHalf) return slot
  }
  return 0
}

/** Draws numbers of `bits` bits until one is below `count` (rejection sampling). */
function drawSlotBelow(count: number, seed: number, bits: number): number {
  let slot = drawSlot(seed, bits, 0)
  for (let round = 1; slot >= count; round++) slot = drawSlot(seed, bits, round)
  return slot
}

/** Returns a pseudo-random number of `bits` bits. Each pair of `bits` and `round` gives an independent draw. */
function drawSlot(seed: number, bits: number, round: number): number {
  return mix(seed + bits + round * 32) >>> (32 - bits)
}

// The 32-bit FNV-1a hash.
function hashText(text: string): number {
  let hash = 0x811c9dc5 | 0
  for (let i = 0; i < text.length; i++) hash = Math.imul(hash ^ text.charCodeAt(i), 0x01000193)
  return hash
}

// Scrambles the bits, so that similar inputs give unrelated outputs. This is the finalizer of MurmurHash3.
function mix(value: number): number {
  const a = Math.imul(value ^ (value >>> 16), 0x85ebca6b)
  const b = Math.imul(a ^ (a >>> 13), 0xc2b2ae35)
  return b ^ (b >>> 16)
}
