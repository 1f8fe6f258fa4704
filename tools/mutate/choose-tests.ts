// Which tests get to see a mutant, and in which order. Most mutants are noticed by the first one or two.

/** A test, with the CPU time that it takes without a mutant. */
export interface TimedTest {
  readonly id: string
  readonly ms: number
}

/** A test that noticed a mutant on a line of the same file. */
export interface Kill {
  readonly test: string
  readonly line: number
}

/** Quick tests and those that noticed a mutant nearby come first. A test that does not fit into `budgetMs` is left out. */
export function chooseTests(
  tests: readonly TimedTest[],
  line: number,
  kills: readonly Kill[],
  budgetMs: number,
): readonly TimedTest[] {
  const chances = new Map<string, number>()
  for (const kill of kills) chances.set(kill.test, (chances.get(kill.test) ?? 0) + 1 / (1 + Math.abs(kill.line - line)))
  const cost = ({ id, ms }: TimedTest): number => (1 + ms) / (0.02 + (chances.get(id) ?? 0))
  let leftMs = budgetMs
  return tests
    .toSorted((a, b) => cost(a) - cost(b))
    .filter(({ ms }) => {
      if (ms > leftMs) return false
      leftMs -= ms
      return true
    })
}
