// Releases objects from the quarantine (the list of what nginx has rejected). The `nginx -t` test that confirmed each
// failure is repeated with backoff, in the background of the sync. While that test keeps failing nothing else happens,
// so an invalid object causes no reloads and no repeated reports.

import { type Ingress, keyOf } from '@kubewire/kube-model'
import type { Pipeline } from '../pipeline/pipeline.ts'
import type { ConfigCheck } from '../quarantine/confirm-suspects.ts'
import { withVariablesOf } from '../quarantine/isolate.ts'
import type { Quarantine, Quarantined } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import { SubsetRenderer } from './subset-renderer.ts'
import type { CandidateConfig, ConfigTest } from './sync-port.ts'

/** A quarantine entry, with the test that releases it once it passes. */
export type RetestableEntry = Quarantined & { readonly retest: ConfigCheck }

/**
 * Something that is kept out of nginx.conf: a quarantined object, or a rejected version of the `--extension` module.
 * `isInForce` reports whether it is still excluded, and `end` restores it.
 */
interface Exclusion {
  isInForce(): boolean
  end(): void
}

interface Retry {
  exclusions: readonly Exclusion[]
  delayMs: number
  /** The time of the next test; infinite while the test is running. */
  dueMs: number
}

const firstDelayMs = 5000
const maxDelayMs = 30_000

/** Schedules the repeated tests. */
export class Retries {
  readonly #retries = new Map<ConfigCheck, Retry>()
  /**
   * For each entry, the earlier entry of the same object that it replaced. That happens when nginx also rejects the
   * version that was served instead of the rejected one.
   */
  readonly #replaced = new WeakMap<Quarantined, Quarantined | undefined>()
  readonly #nowMs: () => number
  #freeTests: number

  constructor(nowMs: () => number, parallelTests: number) {
    this.#nowMs = nowMs
    this.#freeTests = parallelTests
  }

  add(retest: ConfigCheck, exclusion: Exclusion): void {
    const exclusions = [...(this.#retries.get(retest)?.exclusions ?? []), exclusion]
    this.#retries.set(retest, { exclusions, delayMs: firstDelayMs, dueMs: this.#nowMs() + firstDelayMs })
  }

  /**
   * Adds an entry to the quarantine until `retest` passes. If it replaced an earlier entry, that one is then restored.
   */
  enforce(quarantine: Quarantine, entry: Quarantined, retest: ConfigCheck): void {
    const replaced = quarantine.current(entry)
    const lastGoodVersion = entry.kind === 'ingress' ? quarantine.lastGood.ingresses.get(entry.key) : undefined
    const isOrReplacesEntry = (one: Quarantined | undefined): boolean =>
      one !== undefined && (one === entry || isOrReplacesEntry(this.#replaced.get(one)))
    this.#replaced.set(entry, replaced)
    quarantine.add(entry)
    this.add(retest, {
      isInForce: () => isOrReplacesEntry(quarantine.current(entry)),
      end: () => {
        if (replaced === undefined) return quarantine.release(entry)
        // Restoring the earlier entry also restores the last good version that the Ingress had with it.
        if (lastGoodVersion !== undefined) quarantine.lastGood.ingresses.set(entry.key, lastGoodVersion)
        quarantine.add(replaced)
      },
    })
  }

  /** Starts the tests that are due, most overdue first. `onEnded` is called after each test that passes. */
  runDue(onEnded: () => void): void {
    for (const [retest, retry] of [...this.#retries].sort(([, a], [, b]) => a.dueMs - b.dueMs)) {
      retry.exclusions = retry.exclusions.filter((one) => one.isInForce())
      if (retry.exclusions.length === 0) this.#retries.delete(retest)
      else if (this.#freeTests > 0 && retry.dueMs <= this.#nowMs()) void this.#run(retest, retry, onEnded)
    }
  }

  close(): void {
    this.#retries.clear()
  }

  async #run(retest: ConfigCheck, retry: Retry, onEnded: () => void): Promise<void> {
    retry.dueMs = Number.POSITIVE_INFINITY
    this.#freeTests--
    const isAccepted = await retest().then(
      (rejection) => rejection === undefined,
      () => false,
    )
    this.#freeTests++
    retry.delayMs = Math.min(2 * retry.delayMs, maxDelayMs)
    retry.dueMs = this.#nowMs() + retry.delayMs
    if (isAccepted) {
      this.#retries.delete(retest)
      for (const one of retry.exclusions) if (one.isInForce()) one.end()
      onEnded()
    }
    this.runDue(onEnded)
  }
}

/**
 * Returns a repeatable test of one configuration. It is a separate function so that the closure keeps only these two
 * arguments in memory, and not the caller's state.
 */
export function retestOf(test: ConfigTest, candidate: CandidateConfig): ConfigCheck {
  return () => test(candidate)
}

/**
 * Returns a repeatable test of an Ingress together with its `rivals`, the Ingresses that it conflicted with. The
 * configuration is rendered again if a rival changes. If the test fails on an unknown nginx variable, it is repeated
 * with an Ingress that defines the variable.
 */
export function retestOfIngress(
  pipeline: Pipeline,
  test: ConfigTest,
  confirmed: { readonly ingress: Ingress; readonly rivals: readonly Ingress[]; readonly candidate: CandidateConfig },
): ConfigCheck {
  const { translated } = pipeline.outputs
  const { ingress } = confirmed
  let { rivals: conflicting, candidate } = confirmed
  const render = (ingresses: readonly Ingress[]): CandidateConfig => new SubsetRenderer(pipeline).render({ ingresses })
  return async () => {
    const currentConflicting = conflicting.flatMap((one) => translated.get(keyOf(one))?.reading.ingress ?? [])
    const part = [...currentConflicting, ingress]
    if (!conflicting.every((one, at) => isSameIngress(one, currentConflicting[at] ?? {}))) candidate = render(part)
    conflicting = currentConflicting
    const others = translated.entries().flatMap(([key, { reading }]) => (key === keyOf(ingress) ? [] : reading.ingress))
    return withVariablesOf(others, (ingresses) => test(ingresses === part ? candidate : render(ingresses)))(part)
  }
}
