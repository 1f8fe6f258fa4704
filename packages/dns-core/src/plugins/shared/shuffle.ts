// The random ordering of the `loadbalance` and `forward` plugins.

/** Shuffles in place, with the same probability for every order (Fisher-Yates). `random` returns a number in [0, 1). */
export function shuffle(items: unknown[], random: () => number): void {
  for (let i = items.length - 1; i > 0; i--) {
    const j = Math.floor(random() * (i + 1))
    const swapped = items[i]
    items[i] = items[j]
    items[j] = swapped
  }
}
