// Defines how `--nftables-layout flat`, which has shared maps instead of rules for each Service, picks a random
// endpoint. Used by flat-static-chains.ts and flat-layout.ts.
//
// The N endpoints of a destination (a Service address and port) occupy slots 0 to N-1 of a shared map. A "ladder" is a
// sequence of rules, each of which draws a random slot number. If the slot is empty, the next rule draws again. For
// example, with 3 endpoints, the first rule draws from 4 slots, and after a miss the second draws from 3. Any draw from
// N or more slots is uniform over the endpoints. Destinations are grouped into size classes by N, and each class has a
// ladder that needs fewer than three draws on average.

/** Destinations with at most this many endpoints have no size class, and use `smallLadder`. */
const smallSlots = 4

/**
 * Up to this many endpoints, the ladder has a rule that draws from exactly N slots. That rule cannot miss, so the
 * distribution is exactly uniform.
 */
export const exactSlots = 16

// The number of uniform draws in the ladder of a class above 0. Each misses with a probability below 1/2, so fewer than
// 1 in 2,048 packets reach the final, non-uniform draw.
const uniformDraws = 11

/** The ladder for destinations too small to have a size class, as the number of slots that each rule draws from. */
export const smallLadder: readonly number[] = countDown(smallSlots, 1)

/**
 * The size classes, 0 to 14. Class 0 covers 5 to 16 endpoints, and each further class doubles the limit, up to 262,144.
 */
export const sizeClasses: readonly number[] = countDown(14, 0).toReversed()

/** The bits of a size class number, highest first. */
export const sizeBits: readonly number[] = [8, 4, 2, 1]

/** Returns the size class for a number of endpoints, or `undefined` for four or fewer. */
export function sizeClassOf(count: number): number | undefined {
  if (count <= smallSlots) return undefined
  return sizeClasses.find((sizeClass) => count <= exactSlots << sizeClass) ?? sizeClasses.length - 1
}

/** Returns the ladder of a size class, as the number of slots that each rule draws from. The last rule cannot miss. */
export function classLadder(sizeClass: number): readonly number[] {
  if (sizeClass === 0) return countDown(exactSlots, smallSlots + 1)
  const slots = exactSlots << sizeClass
  // A destination in this class has more than `slots / 2` endpoints, so the final draw always hits.
  return [...Array.from({ length: uniformDraws }, () => slots), slots / 2]
}

/**
 * A destination's size class is found by walking a tree of chains, one chain per class. Returns what to add to a class
 * to get its children: each bit below its lowest set bit. For class 8, that is 4, 2 and 1, giving 12, 10 and 9.
 */
export function bitsBelow(sizeClass: number): readonly number[] {
  return sizeBits.filter((bit) => sizeClass % (2 * bit) === 0 && sizeClass + bit < sizeClasses.length)
}

function countDown(from: number, to: number): readonly number[] {
  return Array.from({ length: from - to + 1 }, (_, i) => from - i)
}
