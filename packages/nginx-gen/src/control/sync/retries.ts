// Releases objects from the quarantine, the list of objects that are kept out of nginx.conf because nginx rejected
// them. The `nginx -t` test that confirmed each failure is repeated in the background, with backoff. While that test
// keeps failing nothing else happens, so an invalid object causes no reloads and no repeated reports.

import { type Ingress, keyOf } from '@kubewire/kube-model'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import { withUnknownVariableRetry } from '../quarantine/isolate.ts'
import type { Quarantine, QuarantineEntry } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { SubsetRenderer } from './subset-renderer.ts'
import type { CandidateConfig, ConfigTest } from './sync-port.ts'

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
  readonly #retries = new Map<ConfigCheck, ScheduledRetest>()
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

  /** Ends `exclusion` once `retest` passes. Exclusions may share a test, and adding one restarts its backoff. */
  schedule(retest: ConfigCheck, exclusion: Exclusion): void {
    const exclusions = [...(this.#retries.get(retest)?.exclusions ?? []), exclusion]
    this.#retries.set(retest, { exclusions, delayMs: firstDelayMs, dueMs: this.#nowMs() + firstDelayMs })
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
    for (const [retest, retry] of [...this.#retries].sort(([, a], [, b]) => a.dueMs - b.dueMs)) {
      retry.exclusions = retry.exclusions.filter((exclusion) => exclusion.isActive())
      if (retry.exclusions.length === 0) this.#retries.delete(retest)
      else if (this.#freeTestSlots > 0 && retry.dueMs <= this.#nowMs()) void this.#run(retest, retry, onReleased)
    }
  }

  close(): void {
    this.#retries.clear()
  }

  async #run(retest: ConfigCheck, retry: ScheduledRetest, onReleased: () => void): Promise<void> {
    retry.dueMs = Number.POSITIVE_INFINITY
    this.#freeTestSlots--
    const isAccepted = await retest().then(
      (rejection) => rejection === undefined,
      () => false,
    )
    this.#freeTestSlots++
    retry.delayMs = Math.min(2 * retry.delayMs, maxDelayMs)
    retry.dueMs = this.#nowMs() + retry.delayMs
    if (isAccepted) {
      this.#retries.delete(retest)
      for (const exclusion of retry.exclusions) if (exclusion.isActive()) exclusion.lift()
      onReleased()
    }
    this.runDue(onReleased)
  }
}

/**
 * Returns a repeatable test of one configuration. It is a separate function so that the closure keeps only these two
 * arguments in memory, and not the caller's state.
 */
export function createRetest(test: ConfigTest, candidate: CandidateConfig): ConfigCheck {
  return () => test(candidate)
}

/**
 * Returns a repeatable test of a rejected Ingress. `failedTest` describes the test that failed: `candidate` is the
 * configuration that contains `ingress` and the Ingresses that it conflicted with. It is rendered again if one of the
 * conflicting Ingresses is changed or deleted.
 */
export function createIngressRetest(
  pipeline: Pipeline,
  test: ConfigTest,
  failedTest: {
    readonly ingress: Ingress
    readonly conflicting: readonly Ingress[]
    readonly candidate: CandidateConfig
  },
): ConfigCheck {
  const { ingressesToTranslate } = pipeline.outputs
  const { ingress } = failedTest
  let { conflicting, candidate } = failedTest
  const render = (ingresses: readonly Ingress[]): CandidateConfig => new SubsetRenderer(pipeline).render({ ingresses })
  return async () => {
    // `ingressesToTranslate` has the controller's current Ingresses, by `namespace/name`.
    const currentConflicting = conflicting.flatMap(
      (other) => ingressesToTranslate.get(keyOf(other))?.parsed.ingress ?? [],
    )
    const subset = [...currentConflicting, ingress]
    const isUnchanged = conflicting.every((other, index) => isSameIngress(other, currentConflicting[index] ?? {}))
    if (!isUnchanged) candidate = render(subset)
    conflicting = currentConflicting
    const others = ingressesToTranslate
      .entries()
      .flatMap(([key, { parsed }]) => (key === keyOf(ingress) ? [] : parsed.ingress))
    const candidateOf = (ingresses: readonly Ingress[]): CandidateConfig =>
      ingresses === subset ? candidate : render(ingresses)
    // One Ingress's snippet may use an nginx variable that another defines. If `subset` fails on an unknown variable,
    // this test is repeated with one of `others` that defines the variable.
    const testWithVariables = withUnknownVariableRetry(others, (ingresses) => test(candidateOf(ingresses)))
    return testWithVariables(subset)
  }
}
