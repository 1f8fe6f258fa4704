// Ends a quarantine. The configuration that proved the fault is tested again with back-off, beside the sync. While nginx
// rejects it nothing else happens, so an invalid object causes no reload and no report.

import { type Ingress, keyOf } from '@kubewire/kube-model'
import type { Pipeline } from '../pipeline/pipeline.ts'
import { withVariablesOf } from '../quarantine/isolate.ts'
import type { Check } from '../quarantine/proof.ts'
import type { Quarantine, Quarantined } from '../quarantine/quarantine.ts'
import { isSameIngress } from '../quarantine/same-ingress.ts'
import type { Candidate, ConfigTest } from './sync-port.ts'
import { Trial } from './trial.ts'

/** An entry, and the test that ends it by passing. */
export type Verdict = Quarantined & { readonly retest: Check }

/** Something that is left out. */
interface Exclusion {
  isInForce(): boolean
  end(): void
}

interface Retry {
  exclusions: readonly Exclusion[]
  delayMs: number
  /** Infinite while its test runs. */
  dueMs: number
}

const firstDelayMs = 5000
const longestDelayMs = 30_000

/** The tests that are waiting. */
export class Retries {
  readonly #retries = new Map<Check, Retry>()
  /** The entry that each one has replaced, when a fallback was rejected too. */
  readonly #replaced = new WeakMap<Quarantined, Quarantined | undefined>()
  readonly #nowMs: () => number
  #freeTests: number

  constructor(nowMs: () => number, parallelTests: number) {
    this.#nowMs = nowMs
    this.#freeTests = parallelTests
  }

  add(retest: Check, exclusion: Exclusion): void {
    const exclusions = [...(this.#retries.get(retest)?.exclusions ?? []), exclusion]
    this.#retries.set(retest, { exclusions, delayMs: firstDelayMs, dueMs: this.#nowMs() + firstDelayMs })
  }

  /** Quarantines an entry until its test passes. */
  enforce(quarantine: Quarantine, entry: Quarantined, retest: Check): void {
    const replaced = quarantine.current(entry)
    const good = entry.kind === 'ingress' ? quarantine.lastGood.ingresses.get(entry.key) : undefined
    const leadsHere = (one: Quarantined | undefined): boolean =>
      one !== undefined && (one === entry || leadsHere(this.#replaced.get(one)))
    this.#replaced.set(entry, replaced)
    quarantine.add(entry)
    this.add(retest, {
      isInForce: () => leadsHere(quarantine.current(entry)),
      end: () => {
        if (replaced === undefined) return quarantine.release(entry)
        if (good !== undefined) quarantine.lastGood.ingresses.set(entry.key, good)
        quarantine.add(replaced)
      },
    })
  }

  /** Starts the tests that are due, the longest waiting first. */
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

  async #run(retest: Check, retry: Retry, onEnded: () => void): Promise<void> {
    retry.dueMs = Number.POSITIVE_INFINITY
    this.#freeTests--
    const isAccepted = await retest().then(
      (rejection) => rejection === undefined,
      () => false,
    )
    this.#freeTests++
    retry.delayMs = Math.min(2 * retry.delayMs, longestDelayMs)
    retry.dueMs = this.#nowMs() + retry.delayMs
    if (isAccepted) {
      this.#retries.delete(retest)
      for (const one of retry.exclusions) if (one.isInForce()) one.end()
      onEnded()
    }
    this.runDue(onEnded)
  }
}

/** The test of a text. It holds on to nothing else of the search. */
export function retestOf(test: ConfigTest, candidate: Candidate): Check {
  return () => test(candidate)
}

/** The test of an Ingress beside its rivals. It is rendered anew if they change, or another may define its variable. */
export function retestOfIngress(
  pipeline: Pipeline,
  test: ConfigTest,
  proof: { readonly ingress: Ingress; readonly rivals: readonly Ingress[]; readonly candidate: Candidate },
): Check {
  const { translated } = pipeline.outputs
  const { ingress } = proof
  let { rivals, candidate } = proof
  const render = (ingresses: readonly Ingress[]): Candidate => new Trial(pipeline).render({ ingresses })
  return async () => {
    const now = rivals.flatMap((one) => translated.get(keyOf(one))?.reading.ingress ?? [])
    const part = [...now, ingress]
    if (!rivals.every((one, at) => isSameIngress(one, now[at] ?? {}))) candidate = render(part)
    rivals = now
    const others = translated.entries().flatMap(([key, { reading }]) => (key === keyOf(ingress) ? [] : reading.ingress))
    return withVariablesOf(others, (ingresses) => test(ingresses === part ? candidate : render(ingresses)))(part)
  }
}
