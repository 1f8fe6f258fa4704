// How the flat layout picks an endpoint without a rule for each Service. The N endpoints of a destination fill the slots
// 0 to N-1 of a map, and a ladder of rules draws slots until it hits a filled one. Every draw among N or more slots is
// even. The size class of a destination chooses a ladder that needs fewer than three draws on average.

const smallSlots = 4

/** Up to this many endpoints, the ladder has a rule for exactly N slots. That rule cannot miss, so shares are exact. */
export const exactSlots = 16

// Each draw hits with a probability above 1/2, so fewer than 0.05% of packets reach the last, uneven one.
const evenDraws = 11

/** The slots that each rule draws from, for destinations without a size class. */
export const smallLadder: readonly number[] = countDown(smallSlots, 1)

/** Class 0 has 5 to 16 endpoints, and each further one up to twice as many: 262,144 in the last. */
export const sizeClasses: readonly number[] = countDown(14, 0).toReversed()

/** The bits of a size class, highest first. */
export const sizeBits: readonly number[] = [8, 4, 2, 1]

/** The size class of a number of endpoints; the smallest Services have none. */
export function sizeClassOf(count: number): number | undefined {
  if (count <= smallSlots) return undefined
  return sizeClasses.find((sizeClass) => count <= exactSlots << sizeClass) ?? sizeClasses.length - 1
}

/** The slots that each rule of a class draws from. The last rule cannot miss. */
export function classLadder(sizeClass: number): readonly number[] {
  if (sizeClass === 0) return countDown(exactSlots, smallSlots + 1)
  const slots = exactSlots << sizeClass
  return [...Array.from({ length: evenDraws }, () => slots), slots / 2]
}

/** The bits below the lowest of a class that lead to another class. */
export function bitsBelow(sizeClass: number): readonly number[] {
  return sizeBits.filter((bit) => sizeClass % (2 * bit) === 0 && sizeClass + bit < sizeClasses.length)
}

function countDown(from: number, to: number): readonly number[] {
  return Array.from({ length: from - to + 1 }, (_, i) => from - i)
}
