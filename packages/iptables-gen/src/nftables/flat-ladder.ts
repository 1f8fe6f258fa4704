// Defines how the nftables rules of `--nftables-layout flat` pick a random endpoint. In this layout, all Services share
// the same rules and maps, so a rule does not know how many endpoints there are to pick from.
//
// The N endpoints of a destination (a Service address and port) occupy slots 0 to N-1 of a shared map. Each rule in a
// sequence draws a random slot number below its "draw size". If the slot is empty (a miss), the next rule draws again.
// For example, with 3 endpoints, the first rule draws from 4 slots, and after a miss the second draws from 3.
//
// A draw from N or more slots is uniform: it gives each endpoint the same chance. To keep misses rare, destinations are
// grouped into "size classes" by N. Each class has draw sizes that need fewer than three draws on average:
//
//   endpoints   size class   draw sizes
//   1 to 4      none         4, 3, 2, 1
//   5 to 16     0            16, 15, …, 5
//   17 to 32    1            32 (11 times), 16
//   33 to 64    2            64 (11 times), 32

/** Destinations with at most this many endpoints have no size class, and use `smallDrawSizes`. */
const maxSmallEndpoints = 4

/**
 * Up to this many endpoints, there is a rule that draws from exactly N slots. That rule cannot miss, so the
 * distribution is exactly uniform.
 */
export const maxExactDrawEndpoints = 16

// Above class 0, the rules draw this many times from the largest N of the class. Each draw misses with a probability
// below 1/2, so fewer than 1 in 2,048 packets reach the final draw, which covers only some of the endpoints.
const uniformDrawCount = 11

/** The draw sizes for destinations too small to have a size class. */
export const smallDrawSizes: readonly number[] = countDown(maxSmallEndpoints, 1)

/**
 * The size classes, 0 to 14. Class 0 covers 5 to 16 endpoints, and each further class doubles the limit, up to 262,144.
 */
export const sizeClasses: readonly number[] = countDown(14, 0).toReversed()

/** The bits of a size class number, highest first. An nftables set for each bit lists the destinations with it. */
export const sizeClassBits: readonly number[] = [8, 4, 2, 1]

/**
 * Returns the size class for a number of endpoints, or `undefined` for four or fewer. A count above the highest limit
 * gets the last class.
 */
export function sizeClassOf(count: number): number | undefined {
  if (count <= maxSmallEndpoints) return undefined
  return sizeClasses.find((sizeClass) => count <= maxExactDrawEndpoints << sizeClass) ?? sizeClasses.length - 1
}

/** Returns the draw sizes of a size class, one for each rule. The last rule cannot miss. */
export function drawSizesForClass(sizeClass: number): readonly number[] {
  if (sizeClass === 0) return countDown(maxExactDrawEndpoints, maxSmallEndpoints + 1)
  const slots = maxExactDrawEndpoints << sizeClass
  // A destination in this class has more than `slots / 2` endpoints, so the final draw always hits.
  return [...Array.from({ length: uniformDrawCount }, () => slots), slots / 2]
}

/**
 * Returns the bits that remain to be tested in the chain of a size class. Each class has one chain, and a packet finds
 * it by testing the bits of its destination's class, highest first: class 10 is reached through the chains 0, 8 and 10.
 * So chain 0 tests every bit, and any other chain tests the bits below its lowest set bit: chain 8 tests 4, 2 and 1. A
 * bit that would lead beyond the last class is left out.
 */
export function remainingSizeClassBits(sizeClass: number): readonly number[] {
  return sizeClassBits.filter((bit) => sizeClass % (2 * bit) === 0 && sizeClass + bit < sizeClasses.length)
}

function countDown(from: number, to: number): readonly number[] {
  return Array.from({ length: from - to + 1 }, (_, i) => from - i)
}
