// Releases objects from the quarantine, the list of objects that are kept out of nginx.conf because nginx rejected
// them. The `nginx -t` test that confirmed each failure is repeated in the background, with backoff. While that test
// keeps failing nothing else happens, so an invalid object causes no reloads and no repeated reports.

import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import type { Quarantine, QuarantineEntry } from '../quarantine/quarantine.ts'

/** A quarantine entry, with the test that releases it once it passes. */
export type RetestableEntry = QuarantineEntry & { readonly retest: ConfigCheck }

/**
 * Something that is kept out of nginx.conf: a quarantined object, or a rejected version of the user's extension module
 * (the `--extension` flag). `isActive` reports whether it is still excluded, and `lift` lifts the exclusion.
 */
interface Exclusion {
  isActive(): boolean
  lift(): void
}

interface ScheduledRetest {
  exclusions: readonly Exclusion[]
  delayMs: number
  /** The time of the next test; infinite while the test is running. */
  dueMs: number
}

const firstDelayMs = 5000
const maxDelayMs = 30_000

/** Schedules the repeated tests. */
export class RetestScheduler {
  readonly #scheduled = new Map<ConfigCheck, ScheduledRetest>()
  /**
   * Maps a quarantine entry to the earlier entry of the same object that it replaced. For example, nginx rejects an
   * Ingress (first entry), and later also rejects its last good version, which was served instead (second entry).
   */
  readonly #replacedEntries = new WeakMap<QuarantineEntry, QuarantineEntry | undefined>()
  readonly #nowMs: () => number
  #freeTestSlots: number

  constructor(nowMs: () => number, parallelTests: number) {
    this.#nowMs = nowMs
    this.#freeTestSlots = parallelTests
  }

  /** Lifts `exclusion` once `retest` passes. Exclusions may share a test, and adding one restarts its backoff. */
  schedule(retest: ConfigCheck, exclusion: Exclusion): void {
    const exclusions = [...(this.#scheduled.get(retest)?.exclusions ?? []), exclusion]
    this.#scheduled.set(retest, { exclusions, delayMs: firstDelayMs, dueMs: this.#nowMs() + firstDelayMs })
  }

  /**
   * Adds `entry` to the quarantine, in place of any earlier entry of the same object, and schedules `retest`. A passing
   * test undoes this: the earlier entry is restored, or the object is released if there was none. That also discards
   * any later entries that have replaced `entry` in the meantime.
   */
  quarantineUntilPasses(quarantine: Quarantine, entry: QuarantineEntry, retest: ConfigCheck): void {
    const replaced = quarantine.current(entry)
    const lastGoodVersion = entry.kind === 'ingress' ? quarantine.lastGood.ingresses.get(entry.key) : undefined
    // Reports whether `other` is `entry`, or has replaced it directly or through further entries.
    const isOrReplacesEntry = (other: QuarantineEntry | undefined): boolean => {
      if (other === undefined) return false
      return other === entry || isOrReplacesEntry(this.#replacedEntries.get(other))
    }
    this.#replacedEntries.set(entry, replaced)
    quarantine.add(entry)
    this.schedule(retest, {
      isActive: () => isOrReplacesEntry(quarantine.current(entry)),
      lift: () => {
        if (replaced === undefined) return quarantine.release(entry)
        // Restoring the earlier entry also restores the last good version that the Ingress had with it.
        if (lastGoodVersion !== undefined) quarantine.lastGood.ingresses.set(entry.key, lastGoodVersion)
        quarantine.add(replaced)
      },
    })
  }

  /**
   * Starts the tests that are due, most overdue first, up to the limit of parallel tests. Tests without an active
   * exclusion are dropped. `onReleased` is called after each test that passes.
   */
  runDue(onReleased: () => void): void {
    for (const [retest, scheduled] of [...this.#scheduled].sort(([, a], [, b]) => a.dueMs - b.dueMs)) {
      scheduled.exclusions = scheduled.exclusions.filter((exclusion) => exclusion.isActive())
      if (scheduled.exclusions.length === 0) this.#scheduled.delete(retest)
      else if (this.#freeTestSlots > 0 && scheduled.dueMs <= this.#nowMs())
        void this.#run(retest, scheduled, onReleased)
    }
  }

  close(): void {
    this.#scheduled.clear()
  }

  async #run(retest: ConfigCheck, scheduled: ScheduledRetest, onReleased: () => void): Promise<void> {
    scheduled.dueMs = Number.POSITIVE_INFINITY
    this.#freeTestSlots--
    const isAccepted = await retest().then(
      (rejection) => rejection === undefined,
      () => false,
    )
    this.#freeTestSlots++
    scheduled.delayMs = Math.min(2 * scheduled.delayMs, maxDelayMs)
    scheduled.dueMs = this.#nowMs() + scheduled.delayMs
    if (isAccepted) {
      this.#scheduled.delete(retest)
      for (const exclusion of scheduled.exclusions) if (exclusion.isActive()) exclusion.lift()
      onReleased()
    }
    this.runDue(onReleased)
  }
}
