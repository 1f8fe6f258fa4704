// The random number generator that daemons pass to the libraries.

/** Returns a number x with 0 ≤ x < 1, from `Math.random`. */
export const systemRandom: () => number = () => Math.random()
