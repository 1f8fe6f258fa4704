// What Stryker's instrumented code reads and writes, as `globalThis.__stryker__`.

/** How often the code of each mutant ran: while the modules loaded, and in each test. */
export interface Coverage {
  readonly static: Record<string, number>
  readonly perTest: Record<string, Record<string, number>>
}

/** The active mutant counts its runs in `hitCount`, and throws above `hitLimit`. */
export class Switches {
  activeMutant: string | undefined
  currentTestId: string | undefined
  hitCount = 0
  /** Whether the mutant threw because its time was over. */
  wasCutShort = false
  readonly mutantCoverage: Coverage = { static: {}, perTest: {} }
  private loopLimit = 0
  private endMs = 0

  /** A mutant that runs far more often than in `usualHits` is in an endless loop. `endMs` is by `cpuMs`. */
  switchOn(mutant: string | undefined, usualHits: Record<string, number> | undefined, endMs: number): void {
    this.activeMutant = mutant
    this.hitCount = 0
    this.loopLimit = 1000 + 100 * (usualHits?.[mutant ?? ''] ?? 0)
    this.endMs = endMs
    this.wasCutShort = false
  }

  get hitLimit(): number {
    if (this.hitCount % 16 === 1 && cpuMs() > this.endMs) this.wasCutShort = true
    return this.wasCutShort ? 0 : this.loopLimit
  }
}

/** The CPU time of the process so far. Unlike the clock, it does not depend on what else the machine does. */
export function cpuMs(): number {
  const { user, system } = process.cpuUsage()
  return (user + system) / 1000
}
