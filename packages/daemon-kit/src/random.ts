// Random number generators that can be passed as an argument. Each returns a number x with 0 ≤ x < 1.

/** The default generator, which calls `Math.random`. */
export const systemRandom: () => number = () => Math.random()

/**
 * Returns a deterministic generator (mulberry32) for tests and reproducible runs. It is not cryptographically secure.
 */
export function seededRandom(seed: number): () => number {
  let state = seed >>> 0
  return () => {
    state = (state + 0x6d2b79f5) >>> 0
    let mixed = Math.imul(state ^ (state >>> 15), state | 1)
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61)
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 4_294_967_296
  }
}
